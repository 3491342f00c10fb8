package replica

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/stream"
)

// copySyncMs limits how long the batches of a replica that is catching up stay unsynced. Its fetcher requests syncs
// when it needs them, so this is a fallback for other waiters.
const copySyncMs = 2000

// delayedFlush is a sync that waits for a timer.
type delayedFlush struct {
	id     stream.ID
	ofCopy bool // set by syncCopyLater, as opposed to flush.ms
}

// FlushLater starts the flush.ms timer of a partition that acknowledges without fsync and has unsynced records.
func (l *Logs) FlushLater(rep *Replica) {
	if rep.flushTimerSet || !rep.Unsynced() || rep.FlushMs >= env.Forever {
		return
	}
	rep.flushTimerSet = true
	l.flushAfter(rep.FlushMs, delayedFlush{id: rep.ID})
}

// syncCopyLater starts the sync timer of a replica that is catching up.
func (l *Logs) syncCopyLater(rep *Replica) {
	if !rep.syncTimerSet {
		rep.syncTimerSet = true
		l.flushAfter(copySyncMs, delayedFlush{id: rep.ID, ofCopy: true})
	}
}

func (l *Logs) flushAfter(ms int64, flush delayedFlush) {
	id := l.NewID()
	l.delayedFlushes[id] = flush
	l.After(env.Key(env.TimerFlush, id), ms)
}

// FlushDue syncs a partition if it has unsynced records.
func (l *Logs) FlushDue(id uint64) {
	flush := l.delayedFlushes[id]
	delete(l.delayedFlushes, id)
	rep, ok := l.Replicas[flush.id]
	if !ok {
		return
	}
	if flush.ofCopy {
		rep.syncTimerSet = false
	} else {
		rep.flushTimerSet = false
	}
	if rep.Flush() {
		l.Sync(rep)
	}
}

// Sync requests a sync of a partition. It does nothing once the logs are closing, because the final Checkpoint syncs
// the log and must be its last operation.
func (l *Logs) Sync(rep *Replica) {
	if l.Stop < env.StopClosing {
		l.Disk(contract.DiskOp{Kind: contract.DiskSync, Stream: rep.ID, Generation: rep.Generation})
	}
}
