// Package oracle judges what a simulated cluster does. Whoever runs the cluster shows an oracle
// what happens; the oracle keeps books of its own, and says what is wrong. It knows core/contract
// and Kafka's rules, not the core's code, and nothing of the simulator's World: no import leads
// there. The names of oracles are those of docs/FAULTS.md.
package oracle

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// Run is the run that an oracle watches.
type Run interface {
	// Broken says that a promise is broken, and which oracle has found it. The first one ends the
	// run.
	Broken(oracle, found string)
	// Stuck says that something does not get on in its time, likewise.
	Stuck(oracle, found string)
	// Reach says that a rare state was reached.
	Reach(mark.Mark)
	// Event is the number of the present event: the time by which histories go.
	Event() int64
}

// findings is what every oracle has: whom it tells.
type findings struct{ run Run }

func (f findings) broken(oracle, format string, args ...any) {
	f.run.Broken(oracle, fmt.Sprintf(format, args...))
}

func (f findings) stuck(oracle, format string, args ...any) {
	f.run.Stuck(oracle, fmt.Sprintf(format, args...))
}

func (f findings) reach(m mark.Mark) { f.run.Reach(m) }

// exempt returns applies, and counts the use of an exemption. Call it last, when the oracle would otherwise fail.
func (f findings) exempt(applies bool, exemption mark.Mark) bool {
	if applies {
		f.reach(exemption)
	}
	return applies
}

// Node is a machine as oracles know it.
type Node struct {
	ID    record.NodeID
	Name  string
	Voter bool // of the metadata quorum
	Disk  *Disk
}

// Step is what a node has just done.
type Step struct {
	Node    record.NodeID
	Life    uint32            // of its process: no two have the same
	Wall    record.UnixMillis // the node's clock
	Event   *contract.Event
	Effects *contract.Effects
	Core    Core         // behind the event
	Image   *image.Image // that was published before; nil: none was

	Released bool // the core is a released main's: what it is known to lack is not asked of it
}

// Core is what the core tells of its logs between two events.
type Core interface {
	// Look returns the state of a log; false if the node has it not.
	Look(stream.ID) (LogState, bool)
	Quorum() QuorumState
	// Coordinates are the partitions of __consumer_offsets that the node serves groups from.
	Coordinates() []stream.ID
}

// LogState is a log as the core has it.
type LogState struct {
	Topic                           string
	LogStart, HighWatermark, LogEnd record.Offset
	Remote                          record.Offset // so many offsets below LogStart are only in the object store
	Written                         record.Offset // what is below it is in the file
	Durable                         record.Offset // and below it survives a power loss
	Bytes                           int64         // in its segments
	Leading                         bool
	Failed                          bool // its directory is given up
	Shortened                       bool // it has lost its last records
}

// QuorumState is a node's part in the metadata quorum.
type QuorumState struct {
	Leads         bool          // by its own word
	Active        bool          // it is the active controller
	Leader        record.NodeID // that it knows; NoNode: none
	Epoch         record.Epoch
	HighWatermark record.Offset
	Applied       record.Offset // the last record that it has applied, which it may not have published yet
}

// Batch is a batch as an oracle remembers it. Equal batches are the same one.
type Batch struct {
	Base, Next record.Offset
	Epoch      record.Epoch
	CRC        uint32
}

// findBatch returns the place of the batch that begins at an offset.
func findBatch(rising []Batch, base record.Offset) (i int, ok bool) {
	return slices.BinarySearchFunc(rising, base, func(b Batch, to record.Offset) int { return int(b.Base - to) })
}

// BatchOf is what an oracle remembers of a batch.
func BatchOf(b *record.Batch) Batch {
	return Batch{b.BaseOffset, b.NextOffset(), b.LeaderEpoch, b.CRC}
}
