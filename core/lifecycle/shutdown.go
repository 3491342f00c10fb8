package lifecycle

import (
	"odradek/core/contract"
	"odradek/core/env"
)

// A controlled shutdown: other brokers lead what this one leads, before it stops.

// leaveMs bounds how long a stop waits until others lead what this broker led, and leaveSilentMs
// how long it waits for a controller that says nothing: when all nodes stop at once there is none
// in the end.
const (
	leaveMs       = 5000
	leaveSilentMs = 2000
)

// OnLeave has other brokers lead what this one leads, while it still serves them and its clients.
func (l *Lifecycle) OnLeave() {
	if l.Stop != env.Serving || l.ShutdownGranted {
		return
	}
	if !l.BeginControlledShutdown() {
		l.controlledShutdownDone()
	}
}

// BeginControlledShutdown begins a controlled shutdown, where there is anybody who could lead in
// this broker's place. false: there is not.
func (l *Lifecycle) BeginControlledShutdown() bool {
	if l.shuttingDown {
		return true
	}
	others := false
	for b := range l.Committed.Brokers() {
		others = others || b.ID != l.Self && !b.Fenced
	}
	if b, ok := l.Committed.Broker(l.Self); l.ShutdownGranted || l.Stage != env.StageReady ||
		!l.Config.Broker || !others || !ok || b.Fenced {
		return false
	}
	l.shuttingDown, l.shutdownBy = true, l.NowMs()+leaveMs
	l.After(env.Key(env.TimerLeave, 0), leaveSilentMs)
	l.Communicate()
	return true
}

// ControlledShutdownDue ends the wait when it has been long enough, or in vain.
func (l *Lifecycle) ControlledShutdownDue() {
	if until := min(l.shutdownBy, l.lastHeartbeat+leaveSilentMs); l.NowMs() < until {
		l.After(env.Key(env.TimerLeave, 0), until-l.NowMs())
		return
	}
	l.controlledShutdownDone()
}

// controlledShutdownDone ends the controlled shutdown; a Stop goes on. The controller hears nothing
// of this broker any more, and so it stays fenced.
func (l *Lifecycle) controlledShutdownDone() {
	l.shuttingDown, l.ShutdownGranted = false, true
	l.Timers.Cancel(env.Key(env.TimerLeave, 0))
	l.Timers.Cancel(env.Key(env.TimerLife, 0))
	l.Note(contract.NoteLeft)
}
