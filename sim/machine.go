package sim

import (
	"odradek/core"
	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/net/wire"
)

// A process is pure machines: a core, one for each connection, and one for each lane to another node. They
// are today's or those of a released main, which speak in today's types through sim/releases.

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

// machine is what runs in a process.
type machine struct {
	Core
	Wire
	today
}

// today has the methods that Core has not. Where a release runs it is nil, and nobody may call them.
type today struct{ *core.Core }

func todays(c *core.Core) *machine { return &machine{c, TodaysWire{}, today{c}} }

func (m *machine) Released() bool { return m.today.Core == nil }

// lookAtLog is Look, by the short way where the core has one.
func (m *machine) lookAtLog(id stream.ID) (core.PartitionState, bool) {
	if m.Released() {
		return m.Look(id)
	}
	return m.LookAtLog(id)
}

type TodaysWire struct{}

func (TodaysWire) NewConn(info wire.Info) Conn { return wire.NewConn(info) }

func (TodaysWire) NewPeer(clientID string, limits wire.PeerLimits, pool wire.Pool) Peer {
	return wire.NewPeer(clientID, limits, pool)
}
