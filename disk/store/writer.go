package store

import (
	"encoding/binary"
	"sync"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment/prewrite"
)

// writer is one goroutine of a log directory's write stage. All operations of a log go to the same writer, which keeps
// them in order.
type writer struct {
	*lane

	// Guarded by queueMu.
	wake    *sync.Cond
	queue   []contract.DiskOp
	blocked bool // the first queued operation waits for a group commit or a swap to end

	resumed bool // counted in lane.resuming; guarded by dirMu

	appends prewrite.Set
	events  []contract.Event // reused
}

// writerOf spreads the partitions of each topic evenly over the writers.
func (l *lane) writerOf(id stream.ID) *writer {
	sum := binary.LittleEndian.Uint32(id.Topic[12:]) + uint32(id.Partition)
	return l.writers[sum%uint32(len(l.writers))]
}

// wakeWriters wakes the writers that have work. The caller holds queueMu.
func (l *lane) wakeWriters() {
	for _, w := range l.writers {
		if len(w.queue) > 0 || l.foldersEnd { // a needless wake-up costs as much as a small append
			w.wake.Signal()
		}
	}
}

// run executes queued operations until the log directory's queue closes. The last writer to exit syncs all logs.
func (w *writer) run() {
	var ops []contract.DiskOp
	for {
		w.queueMu.Lock()
		for (len(w.queue) == 0 || w.blocked) && !(w.foldersEnd && len(w.queue) == 0) {
			w.wake.Wait()
		}
		if len(w.queue) == 0 {
			w.writersEnded++
			last := w.writersEnded == len(w.writers)
			w.queueMu.Unlock()
			if last {
				w.lastRound()
			}
			return
		}
		ops, w.queue = w.queue, ops[:0]
		w.queueMu.Unlock()
		if w.parallel {
			w.prewrite(ops)
		}
		done, events := w.execute(ops)
		w.appends.Reset()
		w.releaseFrames(ops[:done])
		w.events = w.reportWriteEvents(events)
		clear(ops)
	}
}

// prewrite writes the batches of ops without holding dirMu.
func (w *writer) prewrite(ops []contract.DiskOp) {
	w.dir.GatherRuns(&w.appends, ops)
	if len(w.appends.Runs) == 0 {
		return
	}
	w.reserve()
	for i := range w.appends.Runs {
		w.appends.Runs[i].Write()
	}
}

func (w *writer) reserve() {
	w.dirMu.Lock()
	defer w.dirMu.Unlock()
	w.dir.Reserve(w.appends.Runs)
}

// execute applies as many of ops as it can, and starts a group commit for them if none is in flight.
func (w *writer) execute(ops []contract.DiskOp) (done int, events []contract.Event) {
	w.dirMu.Lock()
	defer w.dirMu.Unlock()
	done, events = w.write(ops, w.dir.Confirm(w.appends.Runs, w.events[:0]))
	if done < len(ops) { // requeue the remaining operations until the group commit has ended
		w.queueMu.Lock()
		w.queue = append(append([]contract.DiskOp(nil), ops[done:]...), w.queue...)
		w.blocked = true
		w.queueMu.Unlock()
	}
	if w.resumed {
		w.resumed = false
		w.resuming--
	}
	w.begin()
	w.beginSwap()
	return done, events
}

// resumeWriters wakes the writers that waited for a group commit or a swap. No group commit begins until each of them
// has run, because the other writers could otherwise starve them. The caller holds dirMu and queueMu.
func (l *lane) resumeWriters() {
	for _, w := range l.writers {
		if w.blocked {
			w.blocked, w.resumed = false, true
			l.resuming++
			w.wake.Signal()
		}
	}
}
