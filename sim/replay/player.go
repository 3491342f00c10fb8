// Package replay replays flight recordings. It feeds the recorded events to a new core, and compares that core's
// outputs with the recorded ones. Start reading at Player.
package replay

import (
	"errors"
	"fmt"

	"odradek/core"
	"odradek/core/base/fault"
	"odradek/core/contract"
	"odradek/core/recording"
	"odradek/core/recording/values"
)

// Simulated takes the place of the release in the recordings of simulated nodes.
const Simulated = "simulated"

// Player replays the chunks (pieces) of one node's recording in order.
type Player struct {
	// Core has run all steps so far. If it is nil, steps are only read, until a chunk starts with a state snapshot or a
	// boot.
	Core    *core.Core
	Step    recording.Step   // the latest step
	Effects contract.Effects // its outputs: replayed if possible, and otherwise those that were recorded
	Ran     bool             // the step was replayed
	Stop    *Stop            // why the replay stopped at this step or chunk, or nil

	// Explain makes the core report the reasons for its decisions.
	Explain bool
	// Lenient continues the replay even if a decision differs.
	Lenient bool
	// Restores restarts the core from each chunk's state snapshot, even if it could continue.
	Restores bool
	// Tolerant compares only what clients and other nodes could observe, so that another release can replay the
	// recording. It needs whole chunks, without Feed.
	Tolerant bool

	adapter  adapter
	reader   *recording.Reader
	comparer recording.Comparer
}

// Stop describes why the replay has stopped.
type Stop struct {
	Kind       StopKind
	Difference *values.Difference // for Differs; its field One is the recorded value; nil if only the checksum differs
	Why        string
}

// StopKind is the kind of a Stop.
type StopKind uint8

// These are the reasons why a replay stops.
const (
	Differs      StopKind = iota + 1 // this binary makes a different decision
	Panics                           // the core panics on an event
	Gap                              // part of the input was not recorded
	OtherProgram                     // the chunk's state snapshot is from a different binary
)

// Head returns the header of the current chunk.
func (p *Player) Head() *recording.Head { return &p.reader.Head }

// Exact reports whether all steps of the current core have had exactly the recorded outputs. Otherwise the recording is
// from another release, whose timers may differ from those of Core.
func (p *Player) Exact() bool { return p.Core != nil && !p.adapter.active }

// Feed appends data to the current chunk.
func (p *Player) Feed(more []byte) { p.reader.Feed(more) }

// Begin continues with the next chunk.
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
	p.adapter.lookahead = lookahead{piece: piece}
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

// Read reads the chunk's next step without running it. It returns false at the end of the chunk.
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
			return // Keep the outputs, so that the caller can see what this binary would have done.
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
	for stop != nil && p.adapter.completeOldestStore(p.Core, p.Step.Now, &p.Effects) {
		if p.compareObservable() == nil {
			return nil
		}
	}
	return stop
}

// compare returns how the outputs differ from the recorded ones, or nil.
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
		if p.adapter.explainsChecksum(s.Sum, &p.Effects) {
			return nil
		}
		return &Stop{Kind: Differs}
	}
	if d := p.comparer.Observable(p.reader, s.Decision, &p.Effects); d != nil {
		return &Stop{Kind: Differs, Difference: d}
	}
	return nil
}

// Next reads and runs a step. It returns false at the end of the chunk.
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
