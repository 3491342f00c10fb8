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
	wake  *sync.Cond
	queue []contract.DiskOp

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
		for len(w.queue) == 0 && !w.foldersEnd {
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
		w.dirMu.Lock()
		w.events = w.unlockAndReport(w.write(ops, w.dir.Confirm(w.appends.Runs, w.events[:0])))
		w.appends.Reset()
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
