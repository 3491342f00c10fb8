package contract

import (
	"odradek/core/errcode"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
)

// Compaction is what a cleaner has to know of one log: it decides nothing itself, and looks at no clock.
type Compaction struct {
	From record.Offset // records from here on replace older ones of their keys; what lies before has been cleaned
	To   record.Offset // the base of a segment: nothing from there on is touched
	Now  UnixMillis

	RetentionMs int64           // delete.retention.ms
	Producers   []producer.Last // where each producer that is known has its last batch
	Seeds       [2]uint64       // of the hashes of keys: nobody can choose keys that collide
	MapBytes    int64           // most memory for the keys
	Rate        int64           // most bytes to read and write in a second; 0: no bound
	Segment     int32           // size up to which neighbouring segments become one
	Index       stream.IndexLimits

	// If Keeps is set, tombstones and transaction markers from KeepFrom on stay: the backup or a replica may lack them.
	Keeps    bool
	KeepFrom record.Offset
}

// Compacted is one file that a cleaner has written, or the end of its work.
type Compacted struct {
	Err  errcode.Code // OFFSET_NOT_AVAILABLE: it could not begin, and may later. Other than None: it is given up, and what it has written and was not swapped in is gone
	Why  string
	File record.Offset // base of a new file, which waits for its Swap; NoOffset: none
	Done bool          // the work is done: everything below End is clean
	End  record.Offset

	// Done: what it came to.
	Read, Written int64 // bytes of batches
	Removed       int64 // records
	Keyless       int64 // records without a key: they stay, since nothing replaces them
}

// Swapped is a file of a cleaner that has taken the place of others: of the segments from its base up to Last.
type Swapped struct {
	Segment stream.Segment
	Last    record.Offset // base of the last segment that it replaces
}

// Protects reports whether a tombstone or transaction marker at an offset must stay, even after its delete horizon.
func (c *Compaction) Protects(offset record.Offset) bool { return c.Keeps && offset >= c.KeepFrom }
