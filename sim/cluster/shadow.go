package cluster

import (
	"bytes"
	"fmt"

	"odradek/core/base/mask"
	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/recording"
	"odradek/sim/replay"
)

// shadowReplay records a process as the flight recorder does, and immediately replays each step on a second core. Every
// seed thereby checks three things: that the core is deterministic (oracle D1), that a recording is complete although
// it has no payloads or secrets, and that a replay can start at any event (D2).
type shadowReplay struct {
	masks     *mask.Masks
	writer    *recording.Writer
	player    replay.Player
	comparer  recording.Comparer
	head      recording.Head
	rng       prng.Source // a separate source, so that the run is the same without the replay
	stepsLeft int         // steps until the next chunk starts
	step      []byte
	replays   bool          // the replay is enabled, and has not failed
	saved     *CapturedNode // receives the recording; may be nil
}

// These limit the number of steps in a process's first chunk and in later ones, and the size of a state snapshot.
const (
	maxFirstChunkSteps = 600
	maxChunkSteps      = 4000
	maxStateBytes      = 1 << 28
)

// OfShadow reports whether an oracle is one of the two that require Config.Shadow.
func OfShadow(oracle string) bool { return oracle == "D1" || oracle == "D2" }

func (n *Node) newShadowReplay(of *machine) *shadowReplay {
	if !n.W.Cfg.Shadow && n.W.Cfg.Capture == nil || of.Released() {
		return &shadowReplay{}
	}
	s := &shadowReplay{rng: prng.FromNumber(n.W.Opt.Seed, 1<<32|uint64(n.ID)<<24|uint64(n.Life)),
		head:   recording.Head{Release: replay.Simulated, Node: n.Self(), Piece: -1},
		player: replay.Player{Restores: true}, replays: n.W.Cfg.Shadow, saved: n.captured()}
	var key [32]byte
	s.rng.Bytes(key[:])
	s.masks = mask.New(key, false)
	s.writer = recording.NewWriter(s.masks)
	return s
}

func (s *shadowReplay) records() bool { return s.replays || s.saved != nil }

// save appends to the current chunk of the saved recording.
func (s *shadowReplay) save(b []byte) {
	if s.saved != nil {
		last := &s.saved.Chunks[len(s.saved.Chunks)-1]
		*last = append(*last, b...)
	}
}

// record records an event before the core handles it.
func (n *Node) record(now contract.Now, ev *contract.Event) {
	s := n.P.shadow
	if !n.P.Core.Released() {
		n.recordedEvents++
	}
	if !s.records() {
		return
	}
	if s.stepsLeft--; s.stepsLeft < 0 {
		n.beginChunk(now, ev)
	}
	b, _ := s.writer.Event(now, ev)
	s.step = append(s.step[:0], b...)
	s.save(b) // now, because the core may panic on this event
}

func (n *Node) beginChunk(now contract.Now, ev *contract.Event) {
	s := n.P.shadow
	s.head.Piece, s.head.Began, s.stepsLeft = s.head.Piece+1, now, s.rng.IntN(maxChunkSteps)
	var state []byte
	var err error
	if ev.Kind == contract.EvBoot {
		s.head.Cluster, s.head.Incarnation, s.stepsLeft = ev.Boot.ClusterID, ev.Boot.Incarnation,
			s.rng.IntN(maxFirstChunkSteps)
	} else {
		state, err = n.P.Core.AppendState(nil, s.masks, maxStateBytes)
	}
	piece := s.writer.Begin(s.head, state)
	if s.saved != nil {
		s.saved.Chunks = append(s.saved.Chunks, bytes.Clone(piece))
	}
	if !s.replays {
		return
	}
	if err == nil {
		err = s.player.Begin(piece)
	}
	if err == nil && s.player.Stop != nil {
		err = fmt.Errorf("%v", s.player.Stop)
	}
	if err != nil {
		s.replays = false
		n.W.Fail(Correctness, "D2", fmt.Sprintf(
			"%s: the flight recorder cannot save and restore a snapshot of the node's state: %v", n.Name, err))
	}
}

// replay runs the latest step on the second core and compares the outputs.
func (n *Node) replay(ev *contract.Event) {
	s := n.P.shadow
	if !s.records() {
		return
	}
	outcome := s.writer.Outcome(ev, &n.P.Fx, recording.Mark{})
	if s.save(outcome); !s.replays {
		return
	}
	s.step = append(s.step, outcome...)
	s.player.Feed(s.step)
	var why string
	if _, err := s.player.Next(); err != nil {
		why = err.Error()
	} else if s.player.Stop != nil && s.player.Stop.Kind != replay.Differs {
		why = s.player.Stop.String()
	} else if d := s.comparer.Effects(&n.P.Fx, &s.player.Effects); d != nil {
		why = (&replay.Stop{Difference: d}).String()
	} else if s.player.Stop != nil {
		why = s.player.Stop.String()
	} else {
		return
	}
	s.replays = false
	found := fmt.Sprintf("diverges at %s: %s", ev.Brief(nil), why)
	if s.head.Piece == 0 {
		n.W.Fail(Correctness, "D1", "the flight recording of "+n.Name+", replayed from the node's start, "+
			found)
	} else {
		n.W.Fail(Correctness, "D2", "the flight recording of "+n.Name+", replayed from a state snapshot, "+
			found)
	}
}
