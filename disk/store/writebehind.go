package store

import (
	"sync"
	"time"

	"odradek/core/contract"
	"odradek/disk/segment"
)

// With write-behind, each log directory has two more stages. The commit stage writes the journal, and the tail stage
// writes tails to their segment files. Both follow one wait protocol:
//
//  1. Only the segment.Dir knows whether a stage has work. The stages have no queues.
//  2. Whoever has changed the Dir calls lane.begin before it releases dirMu. That signals each stage that has
//     work.
//  3. A goroutine of a stage takes work while it holds dirMu, and does that work without the lock. It waits for its
//     signal only after the Dir has returned no work.
//
// A signal stays pending until a goroutine waits, so no wake-up is lost between steps 3 and 2.

// commitGoroutines is the number of goroutines of the commit stage, one for each commit that can be in flight.
const commitGoroutines = 2

// signal wakes one goroutine of a stage.
type signal chan struct{}

func (b signal) notify() {
	select {
	case b <- struct{}{}:
	default:
	}
}

// writeBehind holds the goroutines of both stages.
type writeBehind struct {
	commits, tails signal
	stop           chan struct{}
	running        sync.WaitGroup
}

// wait returns false when the stage must end.
func (w *writeBehind) wait(b signal) bool {
	select {
	case <-b:
		return true
	case <-w.stop:
		return false
	}
}

// startWriteBehind starts both stages, with as many goroutines for tails as there are writers.
func (l *lane) startWriteBehind() {
	w := &writeBehind{commits: make(signal, 1), tails: make(signal, 1), stop: make(chan struct{})}
	l.behind = w
	for range commitGoroutines {
		w.running.Go(l.commitStage)
	}
	for range l.writers {
		w.running.Go(l.tailStage)
	}
}

// stopWriteBehind waits until both stages have finished their work. The caller must not hold dirMu.
func (l *lane) stopWriteBehind() {
	if l.behind != nil {
		close(l.behind.stop)
		l.behind.running.Wait()
	}
}

// wakeWriteBehind wakes the stages that have work. The caller holds dirMu.
func (l *lane) wakeWriteBehind() {
	if l.behind == nil {
		return
	}
	if l.dir.CommitDue() {
		l.behind.commits.notify()
	}
	if l.dir.TailsDue() {
		l.behind.tails.notify()
	}
}

func (l *lane) commitStage() {
	var events []contract.Event
	for l.behind.wait(l.behind.commits) {
		for c := l.beginCommit(); c != nil; c = l.beginCommit() {
			began := time.Now()
			c.Run()
			took := time.Since(began)
			l.syncTimes.observe(took)
			l.dirMu.Lock()
			l.dir.ObserveCommit(c, took.Microseconds())
			events = l.dir.EndCommit(c, events)
			l.begin()
			l.dirMu.Unlock()
			events = l.tell(events)
		}
	}
}

func (l *lane) beginCommit() *segment.Commit {
	l.dirMu.Lock()
	defer l.dirMu.Unlock()
	c := l.dir.BeginCommit()
	if c == nil {
		l.beginTasks()
		l.beginRound() // a signal would wake this stage in a loop while the journal is full
		return nil
	}
	l.countSyncs(1)
	l.begin()
	return c
}

func (l *lane) tailStage() {
	var writes []segment.TailWrite
	for l.behind.wait(l.behind.tails) {
		for writes = l.takeTailWrites(writes); len(writes) > 0; writes = l.takeTailWrites(writes) {
			for i := range writes {
				if err := writes[i].Run(); err != nil {
					l.giveUp(&writes[i], err)
				}
			}
		}
	}
}

func (l *lane) takeTailWrites(done []segment.TailWrite) []segment.TailWrite {
	clear(done)
	l.dirMu.Lock()
	defer l.dirMu.Unlock()
	writes := l.dir.TailWrites(done[:0])
	if l.dir.TailsDue() {
		l.behind.tails.notify()
	}
	return writes
}

func (l *lane) giveUp(w *segment.TailWrite, err error) {
	l.dirMu.Lock()
	events := l.dir.GiveUp(w.Stream, err, nil)
	l.begin()
	l.dirMu.Unlock()
	l.tell(events)
}

// writesInline reports whether the caller of Do may execute an operation itself, if no earlier operation of the log is
// queued. That is the case for appends that need no sync, and for those that only copy memory.
func (l *lane) writesInline(op *contract.DiskOp) bool {
	if l.parallel || op.Kind != contract.DiskAppend || op.CatchesUp {
		return false
	}
	return !op.Sync || l.behind != nil && segment.IsBufferable(op)
}

// lockForInline takes dirMu, unless the caller of Do would have to wait for the lock or for the disk.
func (l *lane) lockForInline() bool {
	if !l.dirMu.TryLock() {
		return false
	}
	if !l.dir.OnlyCopies(l.inline) {
		l.dirMu.Unlock()
		return false
	}
	return true
}
