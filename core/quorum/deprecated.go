package quorum

import "odradek/core/record"

// FoundsNot is the former name of CreateNever.
//
// Deprecated: Use CreateNever.
const FoundsNot = CreateNever

// FoundsAtOnce is the former name of CreateImmediately.
//
// Deprecated: Use CreateImmediately.
const FoundsAtOnce = CreateImmediately

// FoundsIfUnknown is the former name of CreateIfNoneFound.
//
// Deprecated: Use CreateIfNoneFound.
const FoundsIfUnknown = CreateIfNoneFound

// LedLast is the former name of WasNotFollower.
//
// Deprecated: Use WasNotFollower.
func (q *Quorum) LedLast() bool { return q.WasNotFollower() }

// Distrust is the former name of MarkDiskOutdated.
//
// Deprecated: Use MarkDiskOutdated.
func (q *Quorum) Distrust(now int64, f *Facts) { q.MarkDiskOutdated(now, f) }

// Distrusted is the former name of DiskOutdated.
//
// Deprecated: Use DiskOutdated.
func (q *Quorum) Distrusted() bool { return q.DiskOutdated() }

// Overtake is the former name of StepDownToEpoch.
//
// Deprecated: Use StepDownToEpoch.
func (q *Quorum) Overtake(now int64, epoch record.Epoch, f *Facts) {
	q.StepDownToEpoch(now, epoch, f)
}

// RefuseCut is the former name of RejectTruncation.
//
// Deprecated: Use RejectTruncation.
func (q *Quorum) RefuseCut(now int64) { q.RejectTruncation(now) }
