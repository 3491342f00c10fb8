// Package oracle checks the invariants of a simulated cluster. The simulator shows each oracle what happens, and the
// oracle keeps its own state and reports violations. Oracles know core/contract and Kafka's rules. They depend neither
// on the core's implementation nor on the simulator's World.
//
// Start reading at Run and Step in this file, and then at Logs (one node), Replicas (replication), Quorum (metadata)
// and Records (what clients observe). docs/internals/fault-model.md lists the oracles by name.
package oracle

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/mark"
)

// Run is the simulation run that an oracle checks.
type Run interface {
	// Broken reports that the named oracle found a violated guarantee. The first report ends the run.
	Broken(oracle, found string)
	// Stuck is like Broken, for a lack of progress.
	Stuck(oracle, found string)
	// Reach records that the run reached a rare state.
	Reach(mark.Mark)
	// Event returns the number of the current event, which histories use as their time.
	Event() int64
}

// findings is embedded in every oracle, to report to the run.
type findings struct{ run Run }

func (f findings) fail(oracle, format string, args ...any) {
	f.run.Broken(oracle, fmt.Sprintf(format, args...))
}

func (f findings) failStuck(oracle, format string, args ...any) {
	f.run.Stuck(oracle, fmt.Sprintf(format, args...))
}

func (f findings) reach(m mark.Mark) { f.run.Reach(m) }

func (f findings) exempt(applies bool, exemption mark.Mark) bool {
	return Exempt(f.run, applies, exemption)
}

// Node is the oracles' view of a node.
type Node struct {
	ID    record.NodeID
	Name  string
	Voter bool // it is a voter of the metadata quorum
	Disk  *Disk
	// IsOutdated reports whether a fault has restored or wiped a replica on any node, which has not been in sync since.
	IsOutdated func(record.NodeID, stream.ID) bool
}

// Step is an event that a node has just handled, and its outputs.
type Step struct {
	Node record.NodeID
	Life uint32            // identifies the node's current process
	Wall record.UnixMillis // the node's clock
	// ExpiryPaused is set while the node deletes nothing by time. The oracle clock checks the cause.
	ExpiryPaused bool
	Event        *contract.Event
	Effects      *contract.Effects
	Core         Core         // state after the event
	Image        *image.Image // metadata published before the event, or nil
	Logs         *Logs        // the checker of the node's logs
	Grace        clock.Time   // by how much an overload may have extended the failover timeouts
	Causes       Causes       // the conditions that excuse errors and decisions in this step
	Fitness      Fitness      // after the event; it has a demotion only on an active controller

	DiskFault bool // a fault has failed one of the process's disk operations, or removed one of its files
}

// IsLate reports whether a failover timeout has expired. late is the time since its end without an overload.
func (s *Step) IsLate(run Run, late clock.Time) bool {
	return late > 0 && !Exempt(run, late <= s.Grace, mark.ExemptOverload)
}

// Core gives access to the core's state between two events.
type Core interface {
	// Look returns the state of a log, or false if the node does not have it.
	Look(stream.ID) (LogState, bool)
	Quorum() QuorumState
	// Coordinates returns the partitions of __consumer_offsets for which the node serves groups.
	Coordinates() []stream.ID
}

// LogState is the core's state of a log.
type LogState struct {
	Topic                           string
	LogStart, HighWatermark, LogEnd record.Offset
	Remote                          record.Offset // number of offsets below LogStart that are only in the object store
	Written                         record.Offset // records below this offset are in the file
	Durable                         record.Offset // records below this offset survive a power loss
	Bytes                           int64         // total size of its segments
	Leading                         bool
	Failed                          bool // its log directory is offline
	Shortened                       bool // it has lost its last records
}

// QuorumState is a node's state in the metadata quorum.
type QuorumState struct {
	Leads         bool          // it considers itself the leader
	Active        bool          // it is the active controller
	Leader        record.NodeID // the leader that it knows, or NoNode
	Role          string        // as in KIP-595, in lower case
	Voted         record.NodeID // in this epoch, or NoNode
	Epoch         record.Epoch
	HighWatermark record.Offset
	LogEnd        record.Offset
	Applied       record.Offset // the last record that it has applied, which it may not have published yet
}

// Batch is an oracle's summary of a batch. Equal summaries identify the same batch.
type Batch struct {
	Base, Next record.Offset
	Epoch      record.Epoch
	CRC        uint32
}

// findBatch returns the index of the batch that starts at an offset, in a sorted list.
func findBatch(sorted []Batch, base record.Offset) (i int, ok bool) {
	return slices.BinarySearchFunc(sorted, base, func(b Batch, to record.Offset) int { return int(b.Base - to) })
}

// BatchOf returns the summary of a batch.
func BatchOf(b *record.Batch) Batch {
	return Batch{b.BaseOffset, b.NextOffset(), b.LeaderEpoch, b.CRC}
}
