package cluster

import (
	"odradek/core"
	"odradek/core/stream"
	"odradek/net/wire"
	"odradek/sim/scenario"
)

// machine holds the state machines that run in a process.
type machine struct {
	scenario.Core
	scenario.Wire
	today
}

// today provides the methods that scenario.Core lacks. Its Core is nil if the process runs an earlier release, and the
// methods must not be called then.
type today struct{ *core.Core }

func newCurrentMachine(c *core.Core) *machine { return &machine{c, TodaysWire{}, today{c}} }

func (m *machine) Released() bool { return m.today.Core == nil }

// lookAtLog returns the state of a partition like Look, but uses the cheaper LookAtLog if the core has it.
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

// A process consists of pure state machines: a core, one for each inbound connection, and one for each connection to
// another node. They come either from the current code or from an earlier release. Package sim/releases converts the
// types of an earlier release to the current ones.
