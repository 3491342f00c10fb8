package contract

import (
	"odradek/core/errcode"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
)

// Compaction describes one run of the log cleaner. The cleaner makes no policy decisions and does not read the clock.
type Compaction struct {
	From record.Offset // the first dirty offset; records from here on replace older ones
	To   record.Offset // a segment base offset; later records are not touched
	Now  UnixMillis

	RetentionMs int64           // delete.retention.ms
	Producers   []producer.Last // the last batch of each known producer
	Seeds       [2]uint64       // random hash seeds, so that clients cannot choose colliding keys
	MapBytes    int64           // the memory limit of the key map
	Rate        int64           // the I/O limit in bytes per second, or 0 for none
	Segment     int32           // the size up to which adjacent segments are merged
	Index       stream.IndexLimits

	// If Keeps is set, tombstones and transaction markers at or above KeepFrom are retained, because the backup or a
	// replica may not have them yet.
	Keeps    bool
	KeepFrom record.Offset
}

// Compacted reports a file that the cleaner has written, or the end of its run.
type Compacted struct {
	// Any error aborts the run and deletes the files that were not swapped in. OFFSET_NOT_AVAILABLE means that the run
	// could not start and can be retried.
	Err  errcode.Code
	Why  string
	File record.Offset // the base offset of a new file to swap in, or NoOffset
	Done bool          // the run is complete, and the log is clean below End
	End  record.Offset

	// Lost is the corrupt, unreadable or missing range that has caused Err, if repeated reads have confirmed it.
	Lost *OffsetRange

	// These statistics are valid if Done is set.
	Read, Written int64 // bytes of batches
	Removed       int64 // records
	Keyless       int64 // records without a key, which are kept

	Tombstone Tombstone // of the batches that the run has kept, the one that expires first
}

// Tombstone identifies a batch that compaction can remove from its delete horizon on. The zero value is none.
type Tombstone struct {
	Offset  record.Offset // the last offset of the batch
	Horizon UnixMillis
}

// Swapped reports that a cleaned file has replaced segments. With Last set to NoOffset, the unused files were deleted.
type Swapped struct {
	Segment stream.Segment
	Last    record.Offset // the base offset of the last replaced segment
}

// Protects reports whether a tombstone or transaction marker at an offset must stay, even after its delete horizon.
func (c *Compaction) Protects(offset record.Offset) bool { return c.Keeps && offset >= c.KeepFrom }
