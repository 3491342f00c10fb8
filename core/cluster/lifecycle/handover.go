package lifecycle

import "odradek/core/controller/demotion"

// This file has the broker's part in a handover of its leaderships (design record 124).

// securePatienceMs limits how long a controlled shutdown waits for the followers. It extends shutdownTimeoutMs.
const securePatienceMs = 6000

// updateHold holds the acknowledgements while the controller asks for that, and from the start of a shutdown on.
func (l *Lifecycle) updateHold() {
	l.HoldsAcks = l.AcksEarly && (l.waits.verdict.HoldAcks || l.shuttingDown || l.ShutdownGranted)
	l.waits.secured = l.waits.secured && l.HoldsAcks
}

// SetSecured sets whether this broker holds acknowledgements, and its followers have all that it has acknowledged.
func (l *Lifecycle) SetSecured(secured bool) {
	was := l.waits.secured
	l.waits.secured = secured
	if secured && !was {
		l.Communicate()
	}
}

func (l *Lifecycle) exposure() demotion.Exposure {
	switch {
	case l.waits.secured:
		return demotion.Secured
	case l.AcksEarly:
		return demotion.Exposed
	}
	return demotion.Unexposed
}

// wantsShutdown reports whether the controller may move this broker's leaderships for its shutdown.
func (l *Lifecycle) wantsShutdown() bool {
	hasWaited := l.NowMs() >= l.shutdownDeadline-shutdownTimeoutMs
	return l.shuttingDown && (!l.HoldsAcks || l.waits.secured || hasWaited)
}

// DropsLagging reports whether the controller asks this broker to give up the followers that delay its handover.
func (l *Lifecycle) DropsLagging() bool { return l.HoldsAcks && l.waits.verdict.DropLagging }
