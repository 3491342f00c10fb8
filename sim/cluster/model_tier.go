package cluster

import (
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/logdir"
	"odradek/core/stream"
	"odradek/sim/oracle/tierrules"
)

// tierModel gives the oracles of package tierrules access to a process.
type tierModel struct {
	n       *Node
	checker *tierrules.Checker
	scarce  map[stream.DirID]bool // the log directories that have little free space
}

// observeTier passes the last step of a broker to the oracles O9 and O10.
func (n *Node) observeTier(ev *contract.Event) {
	p := n.P
	if p.Core.Released() || !n.Cfg.Broker || n.Forked {
		return
	}
	if p.tier == nil {
		p.tier = &tierModel{n: n, scarce: map[stream.DirID]bool{}}
		p.tier.checker = tierrules.New(findings{n.W}, n.Name, p.tier)
	}
	if ev.Kind == contract.EvSpace && ev.Free < 2*logdir.ScarceSpace {
		p.tier.scarce[ev.Dir] = true
	} else if ev.Kind == contract.EvSpace {
		delete(p.tier.scarce, ev.Dir)
	}
	p.tier.checker.Observe(n.lastStep(), int64(Time(n.mono())/Millisecond))
}

func (m *tierModel) Replica(id stream.ID) tierrules.Replica {
	core := m.n.P.Core
	s, here := core.LookAtLog(id)
	if !here {
		return tierrules.Replica{}
	}
	segments, epoch := core.Segments(id)
	return tierrules.Replica{Here: true, Offline: s.Failed || s.Truncating, Leading: s.Leading, Corrupt: s.Damaged,
		Syncs: s.Syncs, Epoch: epoch, LogStart: s.LogStart, LocalStart: s.LocalStart, Stable: core.LastStable(id),
		Committed: s.HighWatermark, End: s.LogEnd, Bytes: s.Bytes, Segments: len(segments)}
}

func (m *tierModel) Segments(id stream.ID) []stream.Segment {
	segments, _ := m.n.P.Core.Segments(id)
	return segments
}

func (m *tierModel) Config(img *image.Image) *config.Node { return m.n.P.configAt(img) }

func (m *tierModel) Topic(img *image.Image, name string) *config.Topic {
	return m.n.P.topicAt(img, name)
}

func (m *tierModel) Newest() *image.Image {
	if img := m.n.newestImage(); img != nil {
		return img
	}
	return image.Empty()
}

func (m *tierModel) DeletionsPaused() bool { return m.n.P.Core.DeletionsPaused() }

func (m *tierModel) Scarce() bool { return len(m.scarce) > 0 }

func (m *tierModel) Stopping() bool { return m.n.P.Ends() }

func (m *tierModel) HasController() bool { return m.n.P.Core.Quorum().Led }

func (m *tierModel) Disturbed() bool {
	n := m.n
	return n.P.Ends() || n.anyDirFailed() || max(n.PausedUntil+Second/10, n.SlowUntil+SlowMost, n.RoomAt) > n.W.Now
}
