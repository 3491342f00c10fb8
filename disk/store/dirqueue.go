package store

import (
	"odradek/core/contract"
	"odradek/core/stream"
)

// maxDirOpsPerBatch is the number of operations that the directory stage submits while it holds dirMu.
const maxDirOpsPerBatch = 256

// dirQueue holds the operations that create and remove partition directories, and all later operations on the same
// logs. Different logs can have the same directory name, so these operations must reach the segment.Dir in the order in
// which the core issued them, which parallel writers would not keep. Appends of catching-up replicas use this queue
// too, so that no writer prewrites them.
type dirQueue struct {
	ops             []contract.DiskOp
	head            int               // index of the first operation that has not been taken
	pendingByStream map[stream.ID]int // per log, the operations not yet submitted
	// waits is true while the directory stage waits for the other stages.
	waits bool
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

// take appends the next operations to ops.
func (q *dirQueue) take(ops []contract.DiskOp) []contract.DiskOp {
	for ; q.head < len(q.ops); q.head++ {
		if len(ops) == maxDirOpsPerBatch {
			return ops
		}
		op := &q.ops[q.head]
		ops = append(ops, *op)
		*op = contract.DiskOp{}
	}
	q.ops, q.head = q.ops[:0], 0
	if cap(q.ops) > 1024 {
		q.ops = nil
	}
	return ops
}

// done forgets submitted operations. Later operations on their logs may use the other queue again.
func (q *dirQueue) done(ops []contract.DiskOp) {
	for i := range ops {
		if q.pendingByStream[ops[i].Stream]--; q.pendingByStream[ops[i].Stream] == 0 {
			delete(q.pendingByStream, ops[i].Stream)
		}
	}
}

// dirStage submits the operations of the dirQueue until the log directory's queue closes.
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
		l.dirMu.Lock()
		l.queueMu.Lock()
		l.folders.done(ops) // Later operations need dirMu, so they cannot overtake these.
		l.queueMu.Unlock()
		l.unlockAndReport(l.write(ops, nil))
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

// earlierOpsDone reports whether all earlier operations on the logs of ops have been submitted. The caller holds
// queueMu.
func (l *lane) earlierOpsDone(ops []contract.DiskOp) bool {
	for i := range ops {
		if id := ops[i].Stream; l.pending[id] > l.folders.pendingByStream[id] {
			return false
		}
	}
	return true
}
