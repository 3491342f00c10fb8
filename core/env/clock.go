package env

import (
	"odradek/core/base/timer"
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
	// MismatchLasts is set if this node's or the controller's clock has been wrong for several heartbeats. When all
	// clocks step together, each looks wrong until the nodes have compared them again, which is no cause for an alarm.
	MismatchLasts bool

	matchedAtMs int64        // when neither clock was wrong, on the monotonic clock
	logged      clocks.State // the state that the log shows
}

// mismatchHeartbeats covers one heartbeat to report the new time, one to learn the result, and a spare one.
const mismatchHeartbeats = 3

// SetTime begins a Step. If this node's clock is wrong, Now gets the time on which the other nodes agree.
func (e *Env) SetTime(system contract.Now) {
	c := &e.Clock
	wasWrong := c.State == clocks.Wrong
	c.System, c.State = system, c.View.Check(system)
	e.Now = contract.Now{Mono: system.Mono, Wall: c.View.Time(system)}
	e.observeJumps()
	lasts := false
	if wasWrong && c.State == clocks.Wrong || c.View.ControllerAheadMs != 0 {
		lasts = e.NowMs()-c.matchedAtMs > mismatchHeartbeats*e.Config.Replication.HeartbeatMs
	} else {
		c.matchedAtMs = e.NowMs()
	}
	c.MismatchLasts = lasts
	if c.State != c.logged && (c.State != clocks.Wrong || lasts) {
		e.logClockState()
	}
}

func (e *Env) logClockState() {
	c := &e.Clock
	switch {
	case c.State == clocks.Wrong:
		e.Note(contract.NoteClockWrong, Number("ahead-ms", c.View.AheadMs(c.System)))
	case c.State == clocks.Disputed:
		e.Note(contract.NoteClocksDisputed)
	case c.logged != clocks.Awaited && c.logged.Pauses() && !c.State.Pauses():
		e.Note(contract.NoteClockAccepted)
	}
	c.logged = c.State
}

// ResumeClock compares the wall clock with what the previous run has saved, and continues the waits of that run.
func (e *Env) ResumeClock(saved string) {
	e.ClockJumps.Resume(saved, e.NowMs(), int64(e.Now.Wall))
	e.observeJumps()
}

func (e *Env) observeJumps() {
	if ms := e.ClockJumps.Observe(e.NowMs(), int64(e.Now.Wall)); ms > 0 {
		e.Note(contract.NoteClockJumped, Number("ahead-ms", ms), Number("wait-ms", timer.JumpWaitMs))
	}
}

// ExpiryPaused reports whether this node must delete nothing because of its age, since the other nodes have not
// confirmed its clock.
func (e *Env) ExpiryPaused() bool { return e.Clock.State.Pauses() }

// ExpiryTime returns the time by which to decide whether a deadline has passed. It adopts a forward jump of the clock
// only after timer.JumpWaitMs. While expiry is paused, it returns 0, at which nothing is old.
func (e *Env) ExpiryTime() record.UnixMillis { return e.ExpiryTimeFor(timer.JumpWaitMs) }

// ExpiryTimeFor is ExpiryTime for data that is kept for periodMs. It adopts a jump as soon as the node has run for that
// long, because all earlier data has then expired by either time. A short retention thus keeps working on new records.
func (e *Env) ExpiryTimeFor(periodMs int64) record.UnixMillis {
	if e.ExpiryPaused() {
		return 0
	}
	return e.Now.Wall - record.UnixMillis(e.ClockJumps.Gain(e.NowMs(), periodMs))
}
