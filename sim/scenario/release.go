package scenario

import (
	"odradek/core"
	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/net/wire"
)

// Core is the interface through which the simulator drives the core of any release.
type Core interface {
	Step(now contract.Now, ev *contract.Event, fx *contract.Effects)
	Deadline() (contract.Instant, bool)
	Look(id stream.ID) (core.PartitionState, bool)
	Quorum() core.QuorumState
	Coordinates() []core.Coordinated
	Waits() []string
}

// Conn is the wire.Conn of any release. That of an earlier release uses its own core's metadata and ignores env.
type Conn interface {
	CanRead() bool
	Admits(key api.Key) bool
	Frame(env *wire.Env, f wire.Frame) (wire.Verdict, error)
	Reply(r *contract.Reply) error
	Next() (wire.Outgoing, bool)
	InFlight() int
	Fetching() bool
	Close()
}

// Peer is the wire.Peer of any release.
type Peer interface {
	Call(now contract.Instant, call *contract.Call, fx *wire.PeerEffects)
	Connected(now contract.Instant, fx *wire.PeerEffects)
	Received(now contract.Instant, b []byte, fx *wire.PeerEffects)
	Lost(now contract.Instant, reason string, fx *wire.PeerEffects)
	Timeout(now contract.Instant, fx *wire.PeerEffects)
	Due() (contract.Instant, bool)
	Partial() bool
}

// Wire creates the protocol state machines for the connections of a process.
type Wire interface {
	NewConn(info wire.Info) Conn
	NewPeer(clientID string, limits wire.PeerLimits, pool wire.Pool) Peer
}

// Release is an earlier release of Odradek. Several runs may use it concurrently.
type Release interface {
	Commit() string
	Runs(feature string, level int16) bool
	// Start returns the state machines of a new process. wall provides the timestamps of its batches.
	Start(wall func() record.UnixMillis) (Core, Wire)
}
