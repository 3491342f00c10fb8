package store

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment"
)

const (
	// watchInterval is the time between two checks for files that another process has removed.
	watchInterval = time.Second
	// segmentsPerInterval is the number of active segments per log directory that are checked in each interval, in
	// rotation.
	segmentsPerInterval = 128
	// segmentsPerLock is the number of segments that are checked at a time while holding the lock, which blocks
	// appends.
	segmentsPerLock = 8
	// closedPerInterval is the number of closed segments after which an interval checks no further log.
	closedPerInterval = 1024
)

// startWatching checks journals and segments until the store closes. Each log directory has its own goroutine,
// because a write that waits for the disk holds dirMu.
func (s *Store) startWatching() {
	for _, l := range s.lanes {
		var due []stream.ID
		s.watcher.Go(func() { s.periodically(func() { due = l.watch(due) }) })
	}
	s.watcher.Go(func() { s.periodically(s.trimTails) })
	var due []stream.ID
	s.watcher.Go(func() { s.periodically(func() { due = s.watchClosed(due, closedPerInterval) }) })
}

// CheckClosedSegments reports all closed segments that another process has removed or replaced. It stops waiting for a
// disk that hangs when ctx ends.
func (s *Store) CheckClosedSegments(ctx context.Context) {
	checking, done := context.WithCancel(ctx)
	s.watcher.Go(func() {
		defer done()
		s.watchClosed(nil, math.MaxInt)
	})
	<-checking.Done()
}

// watchClosed checks the closed segments of the first logs in due, without blocking appends. It returns the logs that
// remain to be checked.
func (s *Store) watchClosed(due []stream.ID, budget int) []stream.ID {
	if len(due) == 0 {
		s.mu.Lock()
		due = slices.Collect(maps.Keys(s.streams))
		s.mu.Unlock()
	}
	var events []contract.Event
	for ; len(due) > 0 && budget > 0; due = due[1:] {
		checked := 0
		if v, done, ok := s.viewed(due[0]); ok {
			events, checked = v.CheckClosed(events)
			done()
		}
		budget -= max(checked, 1)
	}
	if len(events) > 0 {
		s.complete(events)
	}
	return due
}

func (s *Store) periodically(do func()) {
	tick := time.NewTicker(watchInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			do()
		case <-s.closing.Done():
			return
		}
	}
}

// watch checks the journal and the first logs in due. It returns the logs that remain to be checked.
func (l *lane) watch(due []stream.ID) []stream.ID {
	l.dirMu.Lock()
	if len(due) == 0 {
		due = l.dir.AppendStreams(nil)
	}
	l.journalDue = true
	events := l.dir.AgeJournal(l.checkJournal(nil))
	l.dir.AgeTails()
	l.begin()
	l.journal.Store(new(l.dir.JournalStats()))
	l.retireWorker()
	l.dirMu.Unlock()
	count := min(len(due), segmentsPerInterval)
	for batch := range slices.Chunk(due[:count], segmentsPerLock) {
		l.dirMu.Lock()
		events = l.dir.CheckSegments(batch, events)
		l.beginTasks()
		l.dirMu.Unlock()
	}
	l.tell(events)
	return due[count:]
}

// checkJournal checks the journal if that is due and no group commit is in flight. Caller holds dirMu.
func (l *lane) checkJournal(events []contract.Event) []contract.Event {
	if !l.journalDue || l.inFly {
		return events
	}
	l.journalDue = false
	return l.dir.CheckJournal(events)
}

// JournalStats returns the figures of each log directory as of its last check. It never waits for a disk.
func (s *Store) JournalStats() []segment.JournalStats {
	out := make([]segment.JournalStats, len(s.dirs))
	for i, l := range s.dirs {
		if stats := l.journal.Load(); stats != nil {
			out[i] = *stats
		}
	}
	return out
}
