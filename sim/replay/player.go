// Package replay runs recordings again: a second core is told what the first one was, and what it
// decides is compared with what was written down.
package replay

import (
	"errors"
	"fmt"

	"odradek/core"
	"odradek/core/contract"
	"odradek/core/fault"
	"odradek/core/recording"
	"odradek/core/recording/values"
)

// Player replays the pieces of one node, in their order.
type Player struct {
	// Core has taken all steps so far; nil: steps are read and not run, until a piece stands alone.
	Core    *core.Core
	Step    recording.Step   // the last one
	Effects contract.Effects // of it: as replayed, or else as far as they were written down
	Ran     bool             // it was replayed
	Stop    *Stop            // why the replay has ended at this step or piece; nil: it has not

	// Explain has the core give its reasons.
	Explain bool
	// Lenient has the core go on though a decision differs.
	Lenient bool
	// Restores has each piece that has a state begin from it, though the core could go on.
	Restores bool
	// Tolerant compares only what clients and other nodes could observe, so that another release can replay. It needs
	// whole pieces, without Feed.
	Tolerant bool

	adapter  adapter
	reader   *recording.Reader
	comparer recording.Comparer
}

// Stop says why steps are not run any more.
type Stop struct {
	Kind       StopKind
	Difference *values.Difference // Differs: One was recorded; nil: only the sum says so
	Why        string
}

// StopKind is the kind of a Stop.
type StopKind uint8

// Why a replay stops.
const (
	Differs      StopKind = iota + 1 // this program decides otherwise
	Panics                           // the core fails at an event
	Gap                              // something was not recorded
	OtherProgram                     // the state that a piece begins with is of another program
)

// Head is that of the present piece.
func (p *Player) Head() *recording.Head { return &p.reader.Head }

// Feed gives the player more of the present piece.
func (p *Player) Feed(more []byte) { p.reader.Feed(more) }

// Begin goes on with another piece.
func (p *Player) Begin(piece []byte) error {
	r, err := recording.NewReader(piece)
	if err != nil {
		return err
	}
	follows := p.Core != nil && p.Head().Incarnation == r.Head.Incarnation && p.Head().Piece+1 == r.Head.Piece
	p.reader, p.Stop = r, nil
	if !follows || r.State != nil && p.Restores {
		p.adapter.reset()
	}
	p.adapter.ahead = lookahead{piece: piece}
	switch {
	case r.Head.Piece == 0:
		p.Core = core.New()
	case follows && (r.State == nil || !p.Restores):
	case r.State != nil:
		if p.Core, err = core.Restore(r.State); errors.Is(err, values.ErrOtherProgram) {
			p.Stop, err = &Stop{Kind: OtherProgram, Why: err.Error()}, nil
		}
	default:
		p.Core, p.Stop = nil, &Stop{Kind: Gap, Why: "the recording has no snapshot of the node's state at this point"}
	}
	return err
}

// Read reads the next step of the piece, without running it; false: there is none.
func (p *Player) Read() (bool, error) {
	p.Stop, p.Ran = nil, false
	return p.reader.Next(&p.Step)
}

// Run runs the step that was read.
func (p *Player) Run() {
	s := &p.Step
	p.Effects.Reset()
	if p.Core != nil {
		if p.Stop = p.run(); p.Stop == nil {
			p.Ran = true
			return
		}
		if p.Core = nil; p.Stop.Kind == Differs {
			return // who asks sees what this program would have done
		}
		p.Effects.Reset()
	}
	if d := s.Decision; d != nil {
		p.Effects.Notes, p.Effects.Halts = append(p.Effects.Notes, d.Notes...), append(p.Effects.Halts, d.Halts...)
	}
}

func (p *Player) run() *Stop {
	s := &p.Step
	if s.Gap {
		return &Stop{Kind: Gap, Why: "an event was too large to be recorded"}
	}
	p.Effects.Explain = p.Explain
	var stop *Stop
	if f := fault.Catch(func() {
		if p.Tolerant {
			stop = p.runTolerantly()
			return
		}
		p.Core.Step(s.Now, s.Event, &p.Effects)
		stop = p.compare()
	}); f != nil {
		return &Stop{Kind: Panics, Why: fmt.Sprintf("%s, in %s", f.Reason, f.Where)}
	}
	if p.Lenient {
		return nil
	}
	return stop
}

func (p *Player) runTolerantly() *Stop {
	if p.adapter.step(p.Core, &p.Step, &p.Effects, func() bool { return p.compare() == nil }) {
		return nil
	}
	stop := p.compareObservable()
	for stop != nil && p.adapter.hasten(p.Core, p.Step.Now, &p.Effects) {
		if p.compareObservable() == nil {
			return nil
		}
	}
	return stop
}

// compare returns how the effects differ from the recorded ones, or nil.
func (p *Player) compare() *Stop {
	s := &p.Step
	if s.Decision != nil {
		if d := p.comparer.Recorded(p.reader, s.Decision, &p.Effects); d != nil {
			return &Stop{Kind: Differs, Difference: d}
		}
	}
	if s.Ended && s.Sum != recording.Sum(&p.Effects) {
		return &Stop{Kind: Differs}
	}
	return nil
}

// compareObservable is like compare, but ignores the differences that no client or other node could observe.
func (p *Player) compareObservable() *Stop {
	s := &p.Step
	if s.Decision == nil {
		if p.adapter.explains(s.Sum, &p.Effects) {
			return nil
		}
		return &Stop{Kind: Differs}
	}
	if d := p.comparer.Observable(p.reader, s.Decision, &p.Effects); d != nil {
		return &Stop{Kind: Differs, Difference: d}
	}
	return nil
}

// Next reads a step and runs it; false: the piece has no more.
func (p *Player) Next() (bool, error) {
	more, err := p.Read()
	if more {
		p.Run()
	}
	return more, err
}

func (s *Stop) String() string {
	if d := s.Difference; d != nil {
		return fmt.Sprintf("the value of %s was %s in the recording and is %s in the replay", d.Path[1:], d.One,
			d.Other)
	}
	if s.Kind == Differs {
		return "the replay produced disk writes, requests or responses that differ from the recording"
	}
	return s.Why
}
