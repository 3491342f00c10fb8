package env

import (
	"odradek/core/contract"
	"odradek/core/env/clocks"
	"odradek/core/record"
)

// Clock relates this node's wall clock to those of the other nodes (design record 111).
type Clock struct {
	Compared bool         // see contract.Boot.ComparesClocks
	System   contract.Now // the uncorrected time of the current Step
	View     clocks.View
	State    clocks.State // as of the start of the current Step
}

// SetTime begins a Step. If this node's clock is wrong, Now gets the time on which the other nodes agree.
func (e *Env) SetTime(system contract.Now) {
	c := &e.Clock
	before := c.State
	c.System, c.State = system, c.View.Check(system)
	e.Now = contract.Now{Mono: system.Mono, Wall: c.View.Time(system)}
	e.ClockJumps.Observe(e.NowMs(), int64(e.Now.Wall))
	if c.State == before {
		return
	}
	switch {
	case c.State == clocks.Wrong:
		e.Note(contract.NoteClockWrong, Number("ahead-ms", c.View.AheadMs(system)))
	case c.State == clocks.Disputed:
		e.Note(contract.NoteClocksDisputed)
	case before != clocks.Awaited && before.Pauses() && !c.State.Pauses():
		e.Note(contract.NoteClockAccepted)
	}
}

// ExpiryPaused reports whether this node must delete nothing because of its age, since the other nodes have not
// confirmed its clock.
func (e *Env) ExpiryPaused() bool { return e.Clock.State.Pauses() }

// ExpiryTime returns the time by which to decide whether data is old enough to delete. While expiry is paused, it
// returns 0, at which nothing is old.
func (e *Env) ExpiryTime() record.UnixMillis {
	if e.ExpiryPaused() {
		return 0
	}
	return e.Now.Wall
}
