package logdir

import (
	"odradek/core/base/timer"
	"odradek/core/contract"
	"odradek/core/env"
)

// The history of the metadata directory holds the node's clock, so that the next run notices a clock that is far
// ahead, and continues a wait for deletions.

const (
	clockSaveMs        = 60_000 // well below the downtime that counts as a jump
	waitingClockSaveMs = 5_000  // a crash loses this much of a wait
)

// ScheduleClockSave sets the timer for the next call of SaveClock.
func (l *Dirs) ScheduleClockSave() {
	if !l.Clock.Compared {
		return
	}
	ms := int64(clockSaveMs)
	if l.ClockJumps.Gain(l.NowMs(), timer.JumpWaitMs) >= timer.MinJumpMs {
		ms = waitingClockSaveMs
	}
	l.After(env.Key(env.TimerSaveClock, 0), ms)
}

// SaveClock writes the history of the metadata directory, unless a write is in progress.
func (l *Dirs) SaveClock() {
	if h := &l.histories[contract.MetadataDir]; h.stored == h.version {
		l.storeHistory(contract.MetadataDir)
	}
	l.ScheduleClockSave()
}
