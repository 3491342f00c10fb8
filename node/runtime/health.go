package runtime

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"odradek/core"
	"odradek/node/runtime/trouble"
)

// electionRoom is how long a quorum may be without a leader before that is trouble: an election takes less.
const electionRoom = 3 * time.Second

// stillRoom is how long the metadata may stand still before that is trouble: a slow disk takes less.
const stillRoom = 10 * time.Second

// health is the node's trouble as the last turn left it.
type health struct {
	last  core.Trouble              // of whoever attends the mailbox
	full  atomic.Pointer[time.Time] // since when records are refused, for want of space; nil: they are not
	gone  atomic.Pointer[time.Time] // since when the broker is fenced; nil: it is not
	lost  atomic.Pointer[[]string]  // paths of directories given up since the start
	alone atomic.Pointer[time.Time] // since when no controller leads; nil: one does
	still atomic.Pointer[time.Time] // since when the leader's metadata are not taken; nil: they are

	diverged, noVote, keeps atomic.Pointer[time.Time] // since when core.Trouble says so; nil: it does not
}

// follow takes what a turn has left.
func (h *health) follow(t core.Trouble) {
	if t == h.last {
		return
	}
	now := time.Now()
	for _, of := range []struct {
		since   *atomic.Pointer[time.Time]
		was, is bool
	}{{&h.alone, h.last.Uncontrolled, t.Uncontrolled}, {&h.gone, h.last.Fenced, t.Fenced}, {&h.full, h.last.Full, t.Full},
		{&h.still, h.last.Waits, t.Waits}, {&h.diverged, h.last.Diverged, t.Diverged},
		{&h.noVote, h.last.NoVote, t.NoVote}, {&h.keeps, h.last.Keeps, t.Keeps}} {
		switch {
		case of.is && !of.was:
			of.since.Store(&now)
		case !of.is:
			of.since.Store(nil)
		}
	}
	h.last = t
}

// uncontrolled reports whether no controller has led for longer than an election takes. A time
// keeps the reading of the clock that nobody sets.
func (h *health) uncontrolled() bool {
	since := h.alone.Load()
	return since != nil && time.Since(*since) > electionRoom
}

// lose notes a directory that is given up. It is called by whoever attends the mailbox.
func (h *health) lose(path string) {
	var paths []string
	if before := h.lost.Load(); before != nil {
		paths = slices.Clone(*before)
	}
	paths = append(paths, path)
	h.lost.Store(&paths)
}

// Troubles says what keeps the node from doing all that it should; none: nothing does. It never waits for the core.
func (n *Node) Troubles() (list []string) {
	if t := n.uncontrolled(); t != nil {
		list = append(list, t.Line())
	}
	for _, t := range []*trouble.Trouble{n.standsStill(), n.cannotVote(), n.fenced(), n.keepsCommitted()} {
		if t != nil {
			list = append(list, t.Line())
		}
	}
	if text := n.returning(); text != "" {
		list = append(list, text)
	}
	if n.health.full.Load() == nil {
		return list
	}
	others := len(list)
	for _, t := range n.spaceTroubles() {
		if t.Next == trouble.FullDisk && t.Urgency == trouble.Now {
			list = append(list, t.Line())
		}
	}
	if len(list) == others { // room has come, and the node has yet to see it
		list = append(list, "the broker still rejects writes, because a log directory was recently full")
	}
	return list
}

// Assess says what is wrong with this node, as far as it knows that by itself, in the words that
// odradek cluster health has for it. It never waits for the core.
func (n *Node) Assess() (list []trouble.Trouble) {
	_, behind := n.behind()
	for _, t := range []*trouble.Trouble{n.uncontrolled(), n.standsStill(), n.cannotVote(), n.fenced(), behind,
		n.keepsCommitted(), n.dynamic.failure.Load()} {
		if t != nil {
			list = append(list, *t)
		}
	}
	return append(append(list, n.spaceTroubles()...), n.certificateTroubles()...)
}

func (n *Node) uncontrolled() *trouble.Trouble {
	since := n.health.alone.Load()
	if !n.health.uncontrolled() || since == nil {
		return nil
	}
	t := trouble.Uncontrolled()
	t.Since = *since
	return &t
}

func (n *Node) standsStill() *trouble.Trouble {
	if t := n.diverged(); t != nil {
		return t
	}
	since := n.health.still.Load()
	if since == nil || time.Since(*since) <= stillRoom {
		return nil
	}
	t := trouble.StandsStill(int32(n.cfg.NodeID))
	t.Since = *since
	return &t
}

func (n *Node) fenced() *trouble.Trouble {
	since := n.health.gone.Load()
	if since == nil {
		return nil
	}
	t := trouble.Fenced(int32(n.cfg.NodeID), "")
	t.Since, t.Effect = *since, "the controller receives no heartbeats from the broker"
	return &t
}

// directories are those of this node, as it sees them.
func (n *Node) directories() (out []trouble.Directory) {
	id, since := int32(n.cfg.NodeID), n.health.full.Load()
	for _, s := range n.Spaces() {
		d := trouble.Directory{Broker: id, Path: s.Path, Free: s.Free, Total: s.Total}
		if since != nil {
			d.Full, d.Since = true, *since
		}
		out = append(out, d)
	}
	for _, path := range n.OfflineDirs() {
		out = append(out, trouble.Directory{Broker: id, Path: path,
			Failed: "the log directory has failed, and its partitions are offline"})
	}
	return out
}

func (n *Node) spaceTroubles() (out []trouble.Trouble) {
	for _, d := range n.directories() {
		if t, ok := d.Trouble(); ok {
			out = append(out, t)
		}
	}
	return out
}

func (n *Node) certificateTroubles() (out []trouble.Trouble) {
	ends := n.CertificateEnds()
	for _, listener := range slices.Sorted(maps.Keys(ends)) {
		if t, ok := trouble.Certificate(int32(n.cfg.NodeID), listener, ends[listener], time.Now()); ok {
			out = append(out, t)
		}
	}
	return out
}
