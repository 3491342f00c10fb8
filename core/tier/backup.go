package tier

import "odradek/core/record"

// Phase is how far a restore point has come. The controller moves to the next phase when every broker that leads a
// partition has reported the current one.
type Phase uint8

// The phases, in order.
const (
	Idle         Phase = iota // no point is in progress
	Transactions              // transaction coordinators pause, and their leaders record the committed log ends
	Offsets                   // the leaders of __consumer_offsets record their high watermarks
	Data                      // all other leaders record their high watermarks
	Packing                   // the pause has ended and the point's time is fixed; brokers upload their packs
	Writing                   // the store coordinator writes the point object
)

// Cutting reports whether leaders are recording their cuts. A leader change during these phases abandons the point.
func (p Phase) Cutting() bool { return p >= Transactions && p <= Data }

// Pack identifies what one broker has uploaded for one point. The zero value names none.
type Pack struct {
	Point  int64
	Broker record.NodeID
	Random uint64
}

// Stored describes a point that exists in the store. The zero value describes none.
type Stored struct {
	Number  int64
	Time    record.UnixMillis
	Partial bool
}

// Backup is the state of the restore points in the metadata log.
type Backup struct {
	Number int64 // of the point that was started last
	Phase  Phase
	Time   record.UnixMillis // of that point, from Packing on

	// Brokers led a partition when the point started. Reported are those of them that have finished the phase.
	Brokers, Reported []record.NodeID
	Packs             []Pack // of the brokers that have reported Packing

	Oldest   int64  // no earlier point exists; 0: there is no point, apart from one before Writing
	Newest   Stored // the latest point
	Complete Stored // the latest point that is not partial

	// Sources are this cluster's own points that restored topics may still borrow objects from. A point that is taken
	// meanwhile needs them for as long as it exists itself.
	Sources []int64

	// Fork is the last point of a history that the cluster has left, because its metadata was restored.
	Fork int64
	// Damaged is the latest point that is known to lack an object. Earlier ones may lack it too.
	Damaged int64
	Clock   int64  // in milliseconds; see Tick
	Marks   []Mark // ascending
}

// Forked reports whether points of another history exist. They need objects that the metadata does not know.
func (b *Backup) Forked() bool { return b.Oldest != 0 && b.Oldest <= b.Fork }

// NewestIsDamaged reports whether the newest point cannot be restored whole.
func (b *Backup) NewestIsDamaged() bool { return b.Newest.Number != 0 && b.Newest.Number <= b.Damaged }

// Source names a topic in a restore point. The point is in the bucket of the cluster's own tier.url.
type Source struct {
	Prefix string
	Store  record.UUID
	Point  int64
	Topic  record.UUID // the ID that the topic has in the point
}

// Restore describes a topic that is being restored. Its partitions serve no clients until the metadata drops it.
type Restore struct {
	Source     Source
	Committed  []record.ProducerID // whose open transactions had been decided as committed, ascending
	Partitions []RestoredPartition

	// Salvage is set if the operator accepts that the point is damaged. The offsets of Lost then become gaps. Any
	// other unreadable offset still stops its partition, so Lost is exact.
	Salvage bool
	Lost    []LostRange // as MergeLost returns them
}

// RestoredPartition is the range of offsets that a partition restores.
type RestoredPartition struct {
	LogStart record.Offset
	// Start is where the local log begins. If it is above LogStart, the offsets between them are borrowed.
	Start record.Offset
	End   record.Offset // the cut
}
