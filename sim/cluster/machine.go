package cluster

import (
	"odradek/core"
	"odradek/core/stream"
	"odradek/net/wire"
	"odradek/sim/scenario"
)

// machine is what runs in a process.
type machine struct {
	scenario.Core
	scenario.Wire
	today
}

// today has the methods that Core has not. Where a release runs it is nil, and nobody may call them.
type today struct{ *core.Core }

func todays(c *core.Core) *machine { return &machine{c, TodaysWire{}, today{c}} }

func (m *machine) Released() bool { return m.today.Core == nil }

// lookAtLog is Look, by the short way where the core has one.
func (m *machine) lookAtLog(id stream.ID) (core.PartitionState, bool) {
	if m.Released() {
		s, here := m.Look(id)
		s.LocalStart = s.LogStart
		return s, here
	}
	return m.LookAtLog(id)
}

type TodaysWire struct{}

func (TodaysWire) NewConn(info wire.Info) scenario.Conn { return wire.NewConn(info) }

func (TodaysWire) NewPeer(clientID string, limits wire.PeerLimits, pool wire.Pool) scenario.Peer {
	return wire.NewPeer(clientID, limits, pool)
}

// A process is pure machines: a core, one for each connection, and one for each lane to another node. They
// are today's or those of a released main, which speak in today's types through sim/releases.
