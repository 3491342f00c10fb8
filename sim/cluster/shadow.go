package cluster

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/mask"
	"odradek/core/prng"
	"odradek/core/recording"
	"odradek/sim/replay"
)

// shadow records a process as a node's recorder does, and has a second core replay that at once. So
// each seed shows that the core is deterministic (D1), that a recording is complete though it has
// neither payloads nor secrets, and that a replay can begin at any event (D2).
type shadow struct {
	masks    *mask.Masks
	writer   *recording.Writer
	player   replay.Player
	comparer recording.Comparer
	head     recording.Head
	draws    prng.Source // its own: a world is the same with and without it
	left     int         // steps, until the next piece begins
	step     []byte
	kept     int  // place of the present piece in Config.Pieces
	off      bool // it is not wanted, or has failed
}

// Steps of a process's first piece, and of later ones, at most.
const (
	firstPieceMost = 600
	pieceMost      = 4000
	stateMost      = 1 << 28
)

// OfShadow reports whether an oracle is one of the two that need Config.Shadow.
func OfShadow(oracle string) bool { return oracle == "D1" || oracle == "D2" }

func (n *Node) newShadow(of *machine) *shadow {
	if !n.W.Cfg.Shadow || of.Released() {
		return &shadow{off: true}
	}
	s := &shadow{draws: prng.FromNumber(n.W.Opt.Seed, 1<<32|uint64(n.ID)<<24|uint64(n.Life)),
		head: recording.Head{Release: "simulated", Node: n.Self(), Piece: -1}, player: replay.Player{Restores: true}}
	var key [32]byte
	s.draws.Bytes(key[:])
	s.masks = mask.New(key, false)
	s.writer = recording.NewWriter(s.masks)
	return s
}

// record writes an event down before its Step.
func (n *Node) record(now contract.Now, ev *contract.Event) {
	s := n.P.shadow
	if s.off {
		return
	}
	if s.left--; s.left < 0 {
		n.beginPiece(now, ev)
	}
	b, _ := s.writer.Event(now, ev)
	s.step = append(s.step[:0], b...)
}

func (n *Node) beginPiece(now contract.Now, ev *contract.Event) {
	s := n.P.shadow
	s.head.Piece, s.head.Began, s.left = s.head.Piece+1, now, s.draws.IntN(pieceMost)
	var state []byte
	var err error
	if ev.Kind == contract.EvBoot {
		s.head.Cluster, s.head.Incarnation, s.left = ev.Boot.ClusterID, ev.Boot.Incarnation, s.draws.IntN(firstPieceMost)
	} else {
		state, err = n.P.Core.AppendState(nil, s.masks, stateMost)
	}
	piece := s.writer.Begin(s.head, state)
	if all := n.W.Cfg.Pieces; all != nil {
		s.kept, *all = len(*all), append(*all, piece)
	}
	if err == nil {
		err = s.player.Begin(piece)
	}
	if err == nil && s.player.Stop != nil {
		err = fmt.Errorf("%v", s.player.Stop)
	}
	if err != nil {
		s.off = true
		n.W.Fail(Correctness, "D2", fmt.Sprintf(
			"%s: the flight recorder cannot save and restore a snapshot of the node's state: %v", n.Name, err))
	}
}

// replay has the second core take the Step that the first one has taken.
func (n *Node) replay(ev *contract.Event) {
	s := n.P.shadow
	if s.off {
		return
	}
	s.step = append(s.step, s.writer.Outcome(ev, &n.P.Fx, recording.Mark{})...)
	if all := n.W.Cfg.Pieces; all != nil {
		(*all)[s.kept] = append((*all)[s.kept], s.step...)
	}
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
	s.off = true
	found := fmt.Sprintf("diverges at %s: %s", ev.Brief(nil), why)
	if s.head.Piece == 0 {
		n.W.Fail(Correctness, "D1", "the flight recording of "+n.Name+", replayed from the node's start, "+
			found)
	} else {
		n.W.Fail(Correctness, "D2", "the flight recording of "+n.Name+", replayed from a state snapshot, "+
			found)
	}
}
