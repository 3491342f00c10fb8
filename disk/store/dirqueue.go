package store

import (
	"errors"
	"sync"

	"odradek/core/contract"
	"odradek/core/stream"
)

// maxDirsPerBatch is the number of partition directories that are created or removed at a time.
const maxDirsPerBatch = 16

// dirQueue holds the operations that create and remove partition directories, and all later operations on the same
// logs. They run in their own stage because each takes several syncs, which writers of other partitions must not
// wait for. Operations are ordered only within a log. Appends of catching-up replicas use this queue too, because
// they are large and no client waits for them.
type dirQueue struct {
	ops             []contract.DiskOp
	head            int               // index of the first operation that has not been taken
	pendingByStream map[stream.ID]int // per log, the operations not yet executed and reported
	// waits is true while the directory stage waits for the other stages.
	waits bool
	// blocked is true while the directory stage waits for the group commit in flight. When that commit ends, the
	// directory stage runs first and starts the next one.
	blocked bool
}

// push queues op if it belongs in this queue, and reports whether it did.
func (q *dirQueue) push(op *contract.DiskOp) bool {
	if !isDirOp(op) && !op.CatchesUp && q.pendingByStream[op.Stream] == 0 {
		return false
	}
	if q.pendingByStream == nil {
		q.pendingByStream = map[stream.ID]int{}
	}
	q.pendingByStream[op.Stream]++
	q.ops = append(q.ops, *op)
	return true
}

func isDirOp(op *contract.DiskOp) bool {
	return op.Kind == contract.DiskCreate || op.Kind == contract.DiskDelete && op.All
}

func (q *dirQueue) len() int { return len(q.ops) - q.head }

// take appends the next operations to ops, for at most maxDirsPerBatch directories. It leaves the first Roll of a
// catching-up replica until its directory exists, so that the Roll can also be prepared in advance.
func (q *dirQueue) take(ops []contract.DiskOp) []contract.DiskOp {
	for dirs := 0; q.head < len(q.ops); q.head++ {
		op := &q.ops[q.head]
		if op.CatchesUp && op.Kind == contract.DiskRoll && dirs > 0 {
			return ops
		}
		if isDirOp(op) {
			if dirs++; dirs > maxDirsPerBatch {
				return ops
			}
		}
		ops = append(ops, *op)
		*op = contract.DiskOp{}
	}
	q.ops, q.head = q.ops[:0], 0
	if cap(q.ops) > 1024 {
		q.ops = nil
	}
	return ops
}

// done forgets executed operations. Later operations on their logs may use the other queue again.
func (q *dirQueue) done(ops []contract.DiskOp) {
	for i := range ops {
		if q.pendingByStream[ops[i].Stream]--; q.pendingByStream[ops[i].Stream] == 0 {
			delete(q.pendingByStream, ops[i].Stream)
		}
	}
}

// dirStage creates and removes partition directories until the log directory's queue closes. No other stage does so.
func (l *lane) dirStage() {
	defer l.store.lanesWG.Done()
	var ops []contract.DiskOp
	for {
		l.queueMu.Lock()
		for l.folders.len() == 0 && !l.closing {
			l.making.Wait()
		}
		if l.folders.len() == 0 {
			l.foldersEnd = true
			l.wakeWriters()
			l.queueMu.Unlock()
			return
		}
		ops = l.folders.take(ops[:0])
		l.await(func() bool { return l.earlierOpsDone(ops) })
		l.queueMu.Unlock()
		l.awaitTruncations()
		l.prepare(ops)
		for rest := ops; len(rest) > 0; {
			n := 1
			for n < len(rest) && !isDirOp(&rest[n]) {
				n++
			}
			rest = rest[l.executeDirOps(rest[:n]):]
		}
		l.removeDeletedDirs(ops[0].Stream)
		clear(ops)
	}
}

// await blocks the directory stage until the other stages make ready true. The caller holds queueMu.
func (l *lane) await(ready func() bool) {
	for !ready() {
		l.folders.waits = true
		l.making.Wait()
	}
	l.folders.waits = false
}

// earlierOpsDone reports whether all earlier operations on the logs of ops have been executed. The caller holds
// queueMu.
func (l *lane) earlierOpsDone(ops []contract.DiskOp) bool {
	for i := range ops {
		if id := ops[i].Stream; l.pending[id] > l.folders.pendingByStream[id] {
			return false
		}
	}
	return true
}

// prepare does the part of ops that can run without blocking other writers.
func (l *lane) prepare(ops []contract.DiskOp) {
	l.dirMu.Lock()
	a := l.dir.Ahead(ops)
	l.dirMu.Unlock()
	if a == nil {
		return
	}
	parallel(a.Steps(), a.Step)
	l.dirMu.Lock()
	events := l.dir.Take(a, nil)
	l.dirMu.Unlock()
	l.tell(events)
}

// parallel runs n functions concurrently, so that the file system can merge their journal commits. n is at most
// maxDirsPerBatch plus one.
func parallel(n int, do func(i int)) {
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { do(i) })
	}
	wg.Wait()
}

// removeDeletedDirs removes the directories of deleted logs without blocking other writers.
func (l *lane) removeDeletedDirs(id stream.ID) {
	l.dirMu.Lock()
	names := l.dir.Doomed()
	l.dirMu.Unlock()
	errs := make([]error, len(names))
	parallel(len(names), func(i int) { errs[i] = l.dir.Remove(names[i]) })
	if err := errors.Join(errs...); err != nil {
		l.dirMu.Lock()
		events := l.dir.GiveUp(id, err, nil)
		l.dirMu.Unlock()
		l.tell(events)
	}
}

// executeDirOps executes the operations on one directory and returns how many are done. If a group commit in flight
// blocks the rest, it returns once that commit has ended.
func (l *lane) executeDirOps(ops []contract.DiskOp) (done int) {
	l.dirMu.Lock()
	done, events := l.write(ops, nil)
	l.queueMu.Lock()
	ended := l.ended
	l.queueMu.Unlock()
	l.begin()
	l.beginSwap()
	l.dirMu.Unlock()
	l.releaseFrames(ops[:done])
	l.reportWriteEvents(events)
	l.queueMu.Lock()
	defer l.queueMu.Unlock()
	// Only after the events are delivered, so that the events of later operations cannot overtake them.
	l.folders.done(ops[:done])
	if done < len(ops) {
		l.folders.blocked = true
		l.await(func() bool { return l.ended > ended })
		l.folders.blocked = false
	}
	return done
}
