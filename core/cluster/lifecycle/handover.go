package lifecycle

import "odradek/core/controller/demotion"

// This file has the broker's part in a handover of its leaderships (design record 124).

// These limit how long a controlled shutdown waits for the followers, before shutdownTimeoutMs begins.
const (
	securePatienceMs = 6000   // without any progress
	secureLimitMs    = 30_000 // in total
	dropLaggingMs    = 2000   // afterwards, for their removal from the ISRs
)

// updateHold holds the acknowledgements while the controller asks for that, and from the start of a shutdown on.
func (l *Lifecycle) updateHold() {
	l.HoldsAcks = l.AcksEarly && (l.waits.verdict.HoldAcks || l.shuttingDown || l.ShutdownGranted)
	l.waits.secured = l.waits.secured && l.HoldsAcks
}

// SetUnsecured reports how many acknowledged records the followers lack, while this broker holds acknowledgements.
func (l *Lifecycle) SetUnsecured(records int64) {
	if records < l.waits.unsecured && !l.waits.secured && !l.givesUpFollowers() {
		l.followersDeadline = min(l.NowMs()+securePatienceMs, l.shutdownBeganMs+secureLimitMs)
	}
	was := l.waits.secured
	l.waits.unsecured, l.waits.secured = records, records == 0
	if l.waits.secured && !was {
		l.Communicate()
	}
}

// givesUpFollowers reports whether a controlled shutdown has stopped waiting for the followers to catch up.
func (l *Lifecycle) givesUpFollowers() bool {
	return l.shuttingDown && l.NowMs() >= l.followersDeadline
}

// shutdownDeadline returns the time at which the controlled shutdown ends, even if it is incomplete.
func (l *Lifecycle) shutdownDeadline() int64 {
	if !l.HoldsAcks {
		return l.shutdownBeganMs + shutdownTimeoutMs
	}
	return l.followersDeadline + dropLaggingMs + shutdownTimeoutMs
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
	hasWaited := l.NowMs() >= l.shutdownDeadline()-shutdownTimeoutMs
	return l.shuttingDown && (!l.HoldsAcks || l.waits.secured || hasWaited)
}

// DropsLagging reports whether this broker must remove the followers that delay its handover from their ISRs. They
// then cannot replace it as the leader.
func (l *Lifecycle) DropsLagging() bool {
	return l.HoldsAcks && (l.waits.verdict.DropLagging || l.givesUpFollowers())
}
