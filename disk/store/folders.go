package store

import (
	"errors"
	"sync"

	"odradek/core/contract"
	"odradek/core/stream"
)

// foldersMost is how many folders are made at a time.
const foldersMost = 16

// folderQueue holds the operations that make and remove whole folders, and what is asked of their streams behind them. They have a stage of their own: each takes several syncs, and
// whoever writes to another partition must not wait for them. Only the operations of one stream have an order.
// The appends of replicas that catch up go the same way: they are large, and nobody waits for them.
type folderQueue struct {
	ops  []contract.DiskOp
	head int               // those before it are taken
	of   map[stream.ID]int // how many of each stream are not carried out, and told
	// waits says that the folder stage waits for the others.
	waits bool
	// blocked says that it goes first when the round in flight has ended, and begins the next one.
	blocked bool
}

// push takes an operation in if it belongs here.
func (q *folderQueue) push(op *contract.DiskOp) bool {
	if !ofFolder(op) && !op.CatchesUp && q.of[op.Stream] == 0 {
		return false
	}
	if q.of == nil {
		q.of = map[stream.ID]int{}
	}
	q.of[op.Stream]++
	q.ops = append(q.ops, *op)
	return true
}

func ofFolder(op *contract.DiskOp) bool {
	return op.Kind == contract.DiskCreate || op.Kind == contract.DiskDelete && op.All
}

func (q *folderQueue) len() int { return len(q.ops) - q.head }

// take appends the next ones to ops, of so many folders at most. What a copy begins with is left
// until its folder is there: then that can be done ahead, too.
func (q *folderQueue) take(ops []contract.DiskOp) []contract.DiskOp {
	for folders := 0; q.head < len(q.ops); q.head++ {
		op := &q.ops[q.head]
		if op.CatchesUp && op.Kind == contract.DiskRoll && folders > 0 {
			return ops
		}
		if ofFolder(op) {
			if folders++; folders > foldersMost {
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

// done forgets operations that are carried out: others of their streams may go elsewhere from here on.
func (q *folderQueue) done(ops []contract.DiskOp) {
	for i := range ops {
		if q.of[ops[i].Stream]--; q.of[ops[i].Stream] == 0 {
			delete(q.of, ops[i].Stream)
		}
	}
}

// folderStage makes and removes folders until the lane closes. Nobody else does.
func (l *lane) folderStage() {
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
		l.await(func() bool { return l.behind(ops) })
		l.queueMu.Unlock()
		l.awaitTruncations()
		l.makeAhead(ops)
		for rest := ops; len(rest) > 0; {
			n := 1
			for n < len(rest) && !ofFolder(&rest[n]) {
				n++
			}
			rest = rest[l.carryOutFolder(rest[:n]):]
		}
		l.removeDoomed(ops[0].Stream)
		clear(ops)
	}
}

// await has the folder stage wait for something that the other stages bring about. Caller holds queueMu.
func (l *lane) await(ready func() bool) {
	for !ready() {
		l.folders.waits = true
		l.making.Wait()
	}
	l.folders.waits = false
}

// behind reports whether what was asked of the streams of ops before is carried out. Caller holds queueMu.
func (l *lane) behind(ops []contract.DiskOp) bool {
	for i := range ops {
		if id := ops[i].Stream; l.pending[id] > l.folders.of[id] {
			return false
		}
	}
	return true
}

// makeAhead does what can be done of ops while others write.
func (l *lane) makeAhead(ops []contract.DiskOp) {
	l.dirMu.Lock()
	a := l.dir.Ahead(ops)
	l.dirMu.Unlock()
	if a == nil {
		return
	}
	beside(a.Steps(), a.Step)
	l.dirMu.Lock()
	events := l.dir.Take(a, nil)
	l.dirMu.Unlock()
	l.tell(events)
}

// beside does n things at the same time: a file system merges their commits. They are foldersMost and one at most.
func beside(n int, do func(i int)) {
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { do(i) })
	}
	wg.Wait()
}

// removeDoomed removes what was deleted, while others write.
func (l *lane) removeDoomed(of stream.ID) {
	l.dirMu.Lock()
	names := l.dir.Doomed()
	l.dirMu.Unlock()
	errs := make([]error, len(names))
	beside(len(names), func(i int) { errs[i] = l.dir.Remove(names[i]) })
	if err := errors.Join(errs...); err != nil {
		l.dirMu.Lock()
		events := l.dir.GiveUp(of, err, nil)
		l.dirMu.Unlock()
		l.tell(events)
	}
}

// carryOutFolder carries out ops of one folder, as far as a round in flight allows: then it returns when that has ended.
func (l *lane) carryOutFolder(ops []contract.DiskOp) (done int) {
	l.dirMu.Lock()
	done, events := l.write(ops, nil)
	l.queueMu.Lock()
	ended := l.ended
	l.queueMu.Unlock()
	l.begin()
	l.beginSwap()
	l.dirMu.Unlock()
	l.releaseFrames(ops[:done])
	l.tellWritten(events)
	l.queueMu.Lock()
	defer l.queueMu.Unlock()
	l.folders.done(ops[:done]) // not before the events are told: those of what comes next must not overtake them
	if done < len(ops) {
		l.folders.blocked = true
		l.await(func() bool { return l.ended > ended })
		l.folders.blocked = false
	}
	return done
}
