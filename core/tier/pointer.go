// Package tier holds the values that describe tiered storage and backup in the metadata log, and the pure decisions
// about them. See design records 71 and 72.
package tier

import "odradek/core/record"

// Feature is the name of the feature that the controller finalizes when a cluster first uses its object store.
const Feature = "odradek.tier.version"

// Name identifies a manifest, the object that lists a partition's uploaded segments. The zero value means that there is
// no manifest.
type Name struct {
	Epoch    record.Epoch // the epoch of the leader that wrote the manifest
	Sequence int64        // the sequence of the first pointer to the manifest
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
	// partition's log start offset. Otherwise the objects are only a backup, and the local log is authoritative.
	Tiered    bool
	LogStart  record.Offset
	End       record.Offset // the tier end: the first offset that is not stored
	LastEpoch record.Epoch  // the epoch of the batch before End, or NoEpoch if unknown

	Bytes        int64             // the size of the batches in the manifest's objects
	Borrowed     int64             // the part of Bytes that is stored in a restore's source backup
	Damaged      int64             // the number of offsets whose objects are missing or corrupt
	MaxTimestamp record.UnixMillis // the largest record timestamp; NoTimestamp if there is none
	Oldest       Oldest            // zero if the manifest lists no object

	// Leftovers is set if the partition no longer has a manifest, but objects may remain under its prefix.
	Leftovers bool

	Evidence
}

// Evidence is the state that a partition needs to delete objects safely. It is kept when the manifest is replaced, and
// is not stored in restore points.
type Evidence struct {
	Review uint64 // the Store.Review of the latest review
	// Unknown is the number of segment objects that the latest audit or sweep has found and that no manifest lists.
	Unknown int64
	// Fence is an epoch above the leader epochs of the unknown objects that a review has found. These objects may come
	// from a diverged version of the log, to which the current log start offset does not apply. The controller raises
	// the partition's leader epoch to Fence, so that later objects are never mistaken for them.
	Fence record.Epoch
	// FenceFrom is the lowest offset within the log at which these objects begin. They are not used to repair higher
	// offsets.
	FenceFrom record.Offset
	// Excluded is 0 while the partition is backed up. Otherwise it is the first restore point that omits the partition.
	Excluded int64
	// DeletedBelow is the offset of the latest DeleteRecords. A claim never lowers the log start offset below it.
	DeletedBelow record.Offset
}

// Keeps reports whether the store has objects from a diverged version of the log, which only the operator can delete.
func (e Evidence) Keeps() bool { return e.Unknown > 0 && e.Fence > 0 }

// Oldest describes the first object of a manifest, so that retention can check for expired data without a request to
// the store.
type Oldest struct {
	End   record.Offset
	Bytes int64
	Time  record.UnixMillis // its largest timestamp, or else the time of its upload
}

// Empty reports whether no readable offset is stored.
func (p *Pointer) Empty() bool { return p.LogStart >= p.End }

// InUse reports whether the store may hold objects of the partition, or the partition's log start depends on p.
func (p *Pointer) InUse() bool { return p.Tiered || p.Manifest != Name{} || p.Leftovers }

// Next returns a copy of p with the next sequence number.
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
