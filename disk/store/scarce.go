package store

import (
	"maps"
	"sync/atomic"

	"odradek/core/logdir"
	"odradek/core/stream"
)

// scarcity is a lane's state of free space.
type scarcity struct {
	scarce  bool        // guarded by working
	working atomic.Bool // a goroutine is passing a measurement on
}

// spaceMeasured makes the directory free its journal and preallocated space while space is scarce.
// It does not block: a write that waits for space holds dirMu.
func (l *lane) spaceMeasured(free int64) {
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
	closing, busy := l.closing, maps.Clone(l.folders.of)
	l.queueMu.Unlock()
	if closing { // otherwise lastRound is still to come, and waits for dirMu
		l.dirMu.Unlock()
		return
	}
	l.dir.SetScarce(scarce)
	events := l.dir.Reclaim(func(id stream.ID) bool { return busy[id] > 0 }, nil)
	l.begin()
	l.dirMu.Unlock()
	l.tell(events)
}
