package lifecycle

import (
	"odradek/core/contract"
	"odradek/core/env"
)

// In a controlled shutdown, the broker hands the leadership of its partitions to other brokers before it stops.

// shutdownTimeoutMs limits the whole controlled shutdown. controllerSilenceMs limits the wait for an unresponsive
// controller, because no controller remains if all nodes stop together.
const (
	shutdownTimeoutMs   = 5000
	controllerSilenceMs = 2000
)

// OnLeave starts a controlled shutdown. The broker keeps serving followers and clients during it.
func (l *Lifecycle) OnLeave() {
	if l.Stop != env.Serving || l.ShutdownGranted {
		return
	}
	if !l.BeginControlledShutdown() {
		l.controlledShutdownDone()
	}
}

// BeginControlledShutdown starts a controlled shutdown. It returns false if there is no need, because the broker is not
// active or no other broker could take over.
func (l *Lifecycle) BeginControlledShutdown() bool {
	if l.shuttingDown {
		return true
	}
	if b, ok := l.Committed.Broker(l.Self); l.ShutdownGranted || l.Stage != env.StageReady ||
		!l.Config.Broker || !l.hasOtherBroker() || !ok || b.Fenced {
		return false
	}
	l.shuttingDown, l.shutdownBeganMs, l.followersDeadline = true, l.NowMs(), l.NowMs()+securePatienceMs
	l.updateHold()
	l.After(env.Key(env.TimerLeave, 0), controllerSilenceMs)
	l.Communicate()
	return true
}

// ControlledShutdownDue ends the controlled shutdown if it has timed out or the controller is unresponsive.
func (l *Lifecycle) ControlledShutdownDue() {
	if until := min(l.shutdownDeadline(), l.lastHeartbeat+controllerSilenceMs); l.NowMs() < until {
		l.After(env.Key(env.TimerLeave, 0), until-l.NowMs())
		return
	}
	l.controlledShutdownDone()
}

// controlledShutdownDone ends the controlled shutdown, so that a Stop can proceed. The broker sends no more heartbeats
// and therefore stays fenced.
func (l *Lifecycle) controlledShutdownDone() {
	l.shuttingDown, l.ShutdownGranted = false, true
	l.Timers.Cancel(env.Key(env.TimerLeave, 0))
	l.Timers.Cancel(env.Key(env.TimerLife, 0))
	l.Note(contract.NoteLeft)
}
