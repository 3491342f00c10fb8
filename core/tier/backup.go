package tier

import "odradek/core/record"

// Phase is the progress of a restore point. The controller advances to the next phase when every broker that leads a
// partition has reported the current one.
type Phase uint8

// The phases, in order.
const (
	Idle         Phase = iota // no restore point is in progress
	Transactions              // transaction coordinators pause, and their leaders record the committed log ends
	Offsets                   // the leaders of __consumer_offsets record their high watermarks
	Data                      // all other leaders record their high watermarks
	Packing                   // the pause has ended and the point's time is fixed; brokers upload their packs
	Writing                   // the store coordinator writes the point object
)

// Cutting reports whether leaders are recording their cuts, which are the end offsets of the restore point. A leader
// change during these phases aborts the restore point.
func (p Phase) Cutting() bool { return p >= Transactions && p <= Data }

// Pack identifies the object that one broker has uploaded for one restore point. The zero value means that there is no
// pack.
type Pack struct {
	Point  int64
	Broker record.NodeID
	Random uint64
}

// Stored describes a restore point that exists in the store. The zero value means that there is none.
type Stored struct {
	Number  int64
	Time    record.UnixMillis
	Partial bool
}

// Backup is the state of the restore points in the metadata log.
type Backup struct {
	Number int64 // the restore point that was started last
	Phase  Phase
	Time   record.UnixMillis // the time of that restore point, once it reaches Packing

	// Brokers lists the brokers that led a partition when the restore point started. Reported lists those that have
	// finished the current phase.
	Brokers, Reported []record.NodeID
	Packs             []Pack // the packs of the brokers that have finished Packing

	Oldest   int64  // no earlier restore point exists; 0 if none has reached Writing
	Newest   Stored // the latest restore point
	Complete Stored // the latest restore point that is not partial

	// Sources lists this cluster's own restore points whose objects restored topics may still use. A restore point that
	// is taken in the meantime refers to the same objects, so they are needed until it expires.
	Sources []int64

	// Fork is the last restore point that was taken before the cluster's metadata was restored to an earlier state.
	Fork int64
	// Damaged is the latest restore point that is known to lack an object. Earlier ones may lack it too.
	Damaged int64
	Clock   int64  // in milliseconds; see Tick
	Marks   []Mark // ascending
}

// Forked reports whether restore points from before a metadata restore still exist. They refer to objects that the
// current metadata does not list.
func (b *Backup) Forked() bool { return b.Oldest != 0 && b.Oldest <= b.Fork }

// NewestIsDamaged reports whether the newest restore point cannot be restored completely.
func (b *Backup) NewestIsDamaged() bool { return b.Newest.Number != 0 && b.Newest.Number <= b.Damaged }

// Source identifies a topic in a restore point. The restore point is in the bucket of the cluster's own tier.url.
type Source struct {
	Prefix string
	Store  record.UUID
	Point  int64
	Topic  record.UUID // the ID that the topic has in the point
}

// Restore describes a topic that is being restored. Its partitions serve no clients until the Restore is removed from
// the metadata.
type Restore struct {
	Source     Source
	Committed  []record.ProducerID // the producers whose open transactions were committed, ascending
	Partitions []RestoredPartition

	// Salvage is set if the operator has chosen to restore from a damaged restore point. The offsets in Lost then
	// become gaps. Any other unreadable offset still stops the restore of its partition, so Lost lists all skipped
	// offsets.
	Salvage bool
	Lost    []LostRange // as MergeLost returns them
}

// RestoredPartition is the range of offsets that a partition restores.
type RestoredPartition struct {
	LogStart record.Offset
	// Start is where the local log begins. If it is above LogStart, the offsets in between are read from the objects of
	// the source backup.
	Start record.Offset
	End   record.Offset // the end offset in the restore point
}
