package scenario

import (
	"odradek/core"
	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/net/wire"
)

// Core is what the simulator asks of the core of any release.
type Core interface {
	Step(now contract.Now, ev *contract.Event, fx *contract.Effects)
	Deadline() (contract.Instant, bool)
	Look(id stream.ID) (core.PartitionState, bool)
	Quorum() core.QuorumState
	Coordinates() []core.Coordinated
	Waits() []string
}

// Conn is wire.Conn of any release. A released one goes by its own core's metadata, not by env.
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

// Peer is wire.Peer of any release.
type Peer interface {
	Call(now contract.Instant, call *contract.Call, fx *wire.PeerEffects)
	Connected(now contract.Instant, fx *wire.PeerEffects)
	Received(now contract.Instant, b []byte, fx *wire.PeerEffects)
	Lost(now contract.Instant, reason string, fx *wire.PeerEffects)
	Timeout(now contract.Instant, fx *wire.PeerEffects)
	Due() (contract.Instant, bool)
	Partial() bool
}

// Wire makes the machines of a process's connections.
type Wire interface {
	NewConn(info wire.Info) Conn
	NewPeer(clientID string, limits wire.PeerLimits, pool wire.Pool) Peer
}

// Release is a released main. Several worlds may use it at once.
type Release interface {
	Commit() string
	Runs(feature string, level int16) bool
	// Start returns the machines of a new process. wall stamps its batches.
	Start(wall func() record.UnixMillis) (Core, Wire)
}
