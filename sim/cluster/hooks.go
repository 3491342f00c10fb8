package cluster

import (
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/security/access"
	"odradek/disk/vfs/memory"
)

// The cluster calls the layers above it only through the interfaces in this file.

// FaultHooks lets the fault injector act at the points where a fault depends on what a node is doing.
type FaultHooks interface {
	// DelaysStart reports whether the node must wait for a replacement disk. If so, the injector
	// schedules the next attempt to start.
	DelaysStart(n *Node) bool
	// BeforeRecovery is called when a process starts, before it reads its log directories.
	BeforeRecovery(n *Node)
	// RestoreJournals is called when a node does not start because its journal was removed.
	RestoreJournals(n *Node)
	// AcceptsLoss is called when a node does not start because a partition directory lacks its journal. It reports
	// whether a fault explains that, and the operator has accepted the loss.
	AcceptsLoss(n *Node, refusal error) bool
	// Intercepts reports whether the injector ended the process instead of letting it see the event.
	Intercepts(n *Node, ev *contract.Event) bool
	// AfterStep is called after each step of a core, before the oracles see its outputs.
	AfterStep(n *Node)
	// AfterGroupStep is called after the group oracle has seen a step, in runs that have groups.
	AfterGroupStep(n *Node, ev *contract.Event)
	// BeforeHandoverStep is called before each file operation that swaps in a moved replica.
	BeforeHandoverStep(n *Node)
	// InterruptHandover is called for the event that BeforeHandoverStep may schedule. It may crash the node while a
	// moved replica replaces its original.
	InterruptHandover(n *Node)
	// AfterPowerLoss is called when the disk has dropped what was not durable.
	AfterPowerLoss(n *Node)
	// AfterRead may change the bytes that a read of the disk returns.
	AfterRead(n *Node, op memory.Op, p []byte)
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
	// Identity returns the quorum settings of a node. voters lists all controllers.
	Identity(n *Node, voters []string) []contract.KeyValue
	// Start returns the quorum flags that a node is started with.
	Start(n *Node) contract.QuorumStart
	// Swaps replaces the disk of a stopped node. It returns false if the quorum would not survive the replacement.
	Swaps(n *Node) bool
}

// Phases moves a run from one phase to the next.
type Phases interface {
	// Enter begins a phase.
	Enter(p Phase)
	// Check begins the next phase if the current one is complete, or fails the run if it is overdue.
	Check()
}

// Actor is a simulated client or operator that sleeps until a time of its choice.
type Actor interface{ Wake() }

// ActorID identifies an Actor in events.
type ActorID int32

// AddActor registers an actor, and returns the ID to pass to WakeAt.
func (w *World) AddActor(a Actor) ActorID {
	w.actors = append(w.actors, a)
	return ActorID(len(w.actors) - 1)
}

// WakeAt schedules a call of the actor's Wake method at the given time.
func (w *World) WakeAt(at Time, id ActorID) { w.At(Event{Kind: EvWake, At: at, Who: int32(id)}) }

// The client's end of a connection may implement any of the next four interfaces.

// Authenticated is a client that may connect as another user than the anonymous one.
type Authenticated interface{ User() access.Principal }

// GroupMember is a client whose credential may name groups for ACLs.
type GroupMember interface{ Groups() access.Groups }

// Fuzzer is a client that may send invalid requests. The broker may then close its connection.
type Fuzzer interface{ SendsInvalid() bool }

// RequestWatcher is a client that must know when the core receives each of its requests.
type RequestWatcher interface{ Arrives(correlation int32) }

// subject returns the identity of the client on a connection.
func (ch *Channel) subject() access.Subject {
	s := access.Subject{Principal: ch.User(), Host: access.Host(ch.Name), Listener: ListenerName(ch.control)}
	if m, ok := ch.End.(GroupMember); ok {
		s.Groups = m.Groups()
	}
	return s
}

// User returns the principal of the client on a connection.
func (ch *Channel) User() access.Principal {
	if a, ok := ch.End.(Authenticated); ok {
		return a.User()
	}
	return access.Anonymous()
}

// HookDisk installs the hooks through which the node's pending faults affect its current disk.
func (n *Node) HookDisk() {
	n.Disk.Before, n.Disk.Full, n.Disk.WithTail = n.before, n.full, n.withTail
	n.Disk.Reads = n.afterRead
}
