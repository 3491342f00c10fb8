package sim

import (
	"odradek/core/access"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/vfs/memory"
)

// The cluster calls the layers above it only through the interfaces in this file.

// FaultHooks lets the fault injector act at the points where a fault depends on what a node is doing.
type FaultHooks interface {
	// DelaysStart reports whether the node must wait for a replacement disk. If so, the injector
	// schedules the next attempt to start.
	DelaysStart(n *node) bool
	// BeforeRecovery is called when a process starts, before it reads its log directories.
	BeforeRecovery(n *node)
	// Intercepts reports whether the injector ended the process instead of letting it see the event.
	Intercepts(n *node, ev *contract.Event) bool
	// AfterStep is called after each step of a core, before the oracles see its effects.
	AfterStep(n *node)
	// AfterGroupStep is called after the group oracle has seen a step, in runs that have groups.
	AfterGroupStep(n *node, ev *contract.Event)
	// BeforeHandoverStep is called before each file operation that swaps in a moved replica.
	BeforeHandoverStep(n *node)
	// InterruptHandover is called for the event that BeforeHandoverStep may schedule.
	InterruptHandover(n *node)
	// AfterPowerLoss is called when the disk has dropped what was not durable.
	AfterPowerLoss(n *node)
	// AfterRead may change the bytes that a read of the disk returns.
	AfterRead(n *node, op memory.Op, p []byte)
}

// ClientHooks connects the cluster and its oracles with the simulated clients.
type ClientHooks interface {
	// OnMetadata is called when a node publishes newer metadata than any node has before.
	OnMetadata()
	// OnCompacted is called when a compacted file is in place and the core does not know it yet.
	OnCompacted()
	// OnPowerLoss is called when any node loses power.
	OnPowerLoss()
	// OnLogCreated is called when a node has created the log of a partition.
	OnLogCreated(topic string, partition int32)
	// OnLogRecovered is called with the offsets that a single-node cluster found at startup.
	OnLogRecovered(topic int, partition int32, start, end record.Offset)
	// PauseProducer suspends the application that owns a transactional ID, if there is one.
	PauseProducer(transactionalID string, d Time)
	// HasUnknownOutcome reports whether a client does not know if one of its batches was written.
	HasUnknownOutcome(client int, partition int32) bool
	// DeletedBelow returns the highest offset that a client has sent in DeleteRecords.
	DeletedBelow(topic string, partition int32) record.Offset
}

// Membership decides the quorum settings and the disks of controllers in runs whose voters change.
type Membership interface {
	// identity returns the quorum settings of a node. voters lists all controllers.
	identity(n *node, voters []string) []contract.KeyValue
	// start returns the quorum flags that a node is started with.
	start(n *node) contract.QuorumStart
	// swaps replaces the disk of a stopped node, and reports false if the quorum cannot afford that.
	swaps(n *node) bool
}

// Phases moves a run from one phase to the next.
type Phases interface {
	// enter begins a phase.
	enter(p phase)
	// check begins the next phase if the current one is complete, or fails the run if it is overdue.
	check()
}

// Actor is a simulated client or operator that sleeps until a time of its choice.
type Actor interface{ wake() }

// ActorID identifies an Actor in events.
type ActorID int32

// addActor registers an actor, so that it can call wakeAt.
func (w *World) addActor(a Actor) ActorID {
	w.actors = append(w.actors, a)
	return ActorID(len(w.actors) - 1)
}

// wakeAt schedules a call of the actor.
func (w *World) wakeAt(at Time, id ActorID) { w.at(event{kind: evWake, at: at, who: int32(id)}) }

// The client's end of a connection may implement any of the next three interfaces.

// Authenticated is a client that may connect as another user than the anonymous one.
type Authenticated interface{ user() access.Principal }

// Fuzzer is a client that may send invalid requests. The broker may then close its connection.
type Fuzzer interface{ sendsInvalid() bool }

// RequestWatcher is a client that must know when the core receives each of its requests.
type RequestWatcher interface{ arrives(correlation int32) }

// user returns the principal of the client on a connection.
func (ch *channel) user() access.Principal {
	if a, ok := ch.end.(Authenticated); ok {
		return a.user()
	}
	return access.Anonymous()
}

// hookDisk connects the node's current disk with the faults that are pending for the node.
func (n *node) hookDisk() {
	n.disk.Before, n.disk.Full = n.before, n.full
	n.disk.Reads = func(op memory.Op, p []byte) { n.w.faultHooks.AfterRead(n, op, p) }
}
