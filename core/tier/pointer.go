// Package tier holds the values that describe tiered storage and backup in the metadata log, and the pure decisions
// about them. See design records 71 and 72.
package tier

import "odradek/core/record"

// Feature is the name of the feature that the controller finalizes when a cluster first uses its object store.
const Feature = "odradek.tier.version"

// Name identifies a manifest within its partition. The zero value names none.
type Name struct {
	Epoch    record.Epoch // of the leader that wrote it
	Sequence int64        // of the pointer that first named it
	Random   uint64
}

// Pointer describes a partition's objects in the metadata log. The zero value means that the partition has never used
// the store.
//
// Invariants: LogStart <= End. The manifest's objects cover the offsets from LogStart to End, except for Damaged of
// them. The manifest may still list objects below LogStart.
type Pointer struct {
	Sequence int64 // increases by one with each commit
	Manifest Name

	// Tiered is set if clients read from the objects and replicas may delete their local copies. LogStart is then the
	// partition's log start offset. Otherwise the objects are only a backup, and the local log has the last word.
	Tiered    bool
	LogStart  record.Offset
	End       record.Offset // the tier end: the first offset that is not stored
	LastEpoch record.Epoch  // of the batch before End; NoEpoch if that is unknown

	Bytes        int64             // of the batches in the manifest's objects
	Borrowed     int64             // of Bytes, those in objects of the source of a restore
	Damaged      int64             // offsets whose objects are missing or corrupt
	MaxTimestamp record.UnixMillis // the largest record timestamp; NoTimestamp if there is none
	Oldest       Oldest            // zero if the manifest lists no object

	// Leftovers is set while the partition has no manifest any more, but its prefix may still hold objects.
	Leftovers bool

	Evidence
}

// Evidence is what a partition must remember to delete objects safely. It outlasts manifests, and is not stored in
// restore points.
type Evidence struct {
	Review uint64 // the Store.Review of the latest review
	// Unknown counts the segment objects that the latest audit or sweep has found, and that no manifest names.
	Unknown int64
	// Fence is above the leader epochs of the unknown objects that a review has found. They may belong to another
	// history of the log, to which this history's log start offset does not apply.
	// The controller raises the partition's leader epoch to it, so that later objects are never taken for them.
	Fence record.Epoch
	// FenceFrom is the lowest offset within the log at which these objects begin. They repair nothing above it.
	FenceFrom record.Offset
	// Excluded is 0 while the partition is backed up. Otherwise no point from this number on has the partition.
	Excluded int64
}

// Keeps reports whether the store has objects of another history, which only the operator can discard.
func (e Evidence) Keeps() bool { return e.Unknown > 0 && e.Fence > 0 }

// Oldest describes the first object of a manifest, so that retention needs no request to find that nothing expires.
type Oldest struct {
	End   record.Offset
	Bytes int64
	Time  record.UnixMillis // from which its age counts: its largest timestamp, or else the time of its upload
}

// Empty reports whether no readable offset is stored.
func (p *Pointer) Empty() bool { return p.LogStart >= p.End }

// InUse reports whether the store may hold objects of the partition, or the partition's log start depends on p.
func (p *Pointer) InUse() bool { return p.Tiered || p.Manifest != Name{} || p.Leftovers }

// Next returns the pointer that follows p and changes nothing else.
func (p Pointer) Next() Pointer {
	p.Sequence++
	return p
}

// StartingAt returns p with a log start of at least start.
func (p Pointer) StartingAt(start record.Offset) Pointer {
	p.LogStart = max(p.LogStart, start)
	if p.LogStart > p.End {
		p.End, p.LastEpoch = p.LogStart, record.NoEpoch
	}
	return p
}
