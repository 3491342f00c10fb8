package store

import (
	"sync/atomic"

	"odradek/core/logdir"
)

// lowSpaceState tracks whether a log directory is low on free disk space.
type lowSpaceState struct {
	scarce  bool        // guarded by working
	working atomic.Bool // a goroutine is applying a measurement
}

// spaceMeasured makes the log directory free its journal and preallocated space while disk space is low. It does not
// block, because a write that waits for disk space holds dirMu.
func (l *lane) spaceMeasured(free int64) {
	l.dir.SetFreeSpace(free)
	s := &l.scarcity
	if !s.working.CompareAndSwap(false, true) {
		return
	}
	was := s.scarce
	if s.scarce = free < logdir.ScarceSpace || was && free < logdir.AmpleSpace; !s.scarce && !was {
		s.working.Store(false)
		return
	}
	go func() {
		defer s.working.Store(false)
		l.reclaim(s.scarce)
	}()
}

func (l *lane) reclaim(scarce bool) {
	l.dirMu.Lock()
	l.queueMu.Lock()
	closing := l.closing
	l.queueMu.Unlock()
	if closing { // if not closing, lastRound has not run yet and will wait for dirMu
		l.dirMu.Unlock()
		return
	}
	l.dir.SetScarce(scarce)
	events := l.dir.Reclaim(l.dir.HasBacklog, nil)
	l.begin()
	l.dirMu.Unlock()
	l.tell(events)
}
