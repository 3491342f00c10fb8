package cluster

import (
	"odradek/core"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/net/wire"
	"odradek/sim/scenario"
)

// machine holds the state machines that run in a process: the core, and the constructors of its connections.
type machine struct {
	scenario.Core
	scenario.Wire
	currentCore
}

// currentCore provides the methods that only the current version of the core has, and that scenario.Core therefore
// lacks. Its Core is nil if the process runs an earlier release, in which case the methods must not be called.
type currentCore struct{ *core.Core }

func newCurrentMachine(c *core.Core) *machine { return &machine{c, CurrentWire{}, currentCore{c}} }

// Released reports whether the process runs an earlier release instead of the current code.
func (m *machine) Released() bool { return m.currentCore.Core == nil }

// logState returns the state of a partition, as Look does. It uses the cheaper LookAtLog unless the process runs an
// earlier release.
func (m *machine) logState(id stream.ID) (core.PartitionState, bool) {
	if m.Released() {
		s, here := m.Look(id)
		s.LocalStart = s.LogStart
		return s, here
	}
	return m.LookAtLog(id)
}

// leaderEpochs returns the leader epochs of a log, or nil if the process runs an earlier release.
func (m *machine) leaderEpochs(id stream.ID) []stream.EpochStart {
	if m.Released() {
		return nil
	}
	return m.Epochs(id)
}

// lastStable returns the last stable offset of a log, or NoOffset if the process runs an earlier release.
func (m *machine) lastStable(id stream.ID) record.Offset {
	if m.Released() {
		return record.NoOffset
	}
	return m.LastStable(id)
}

// CurrentWire creates the connection state machines of the current code.
type CurrentWire struct{}

func (CurrentWire) NewConn(info wire.Info) scenario.Conn { return wire.NewConn(info) }

func (CurrentWire) NewPeer(clientID string, limits wire.PeerLimits, pool wire.Pool) scenario.Peer {
	return wire.NewPeer(clientID, limits, pool)
}

// A process consists of pure state machines: a core, one for each inbound connection, and one for each connection to
// another node. They come either from the current code or from an earlier release. Package sim/releases converts the
// types of an earlier release to the current ones.
