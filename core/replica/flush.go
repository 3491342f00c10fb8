package replica

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/stream"
)

// copySyncMs is how long the batches of a replica that catches up stay unsynced at most. Its fetcher
// asks for a sync when it needs one; this is for whoever else waits.
const copySyncMs = 2000

// delayedFlush is a sync that waits for a timer.
type delayedFlush struct {
	id     stream.ID
	ofCopy bool // else it is for flush.ms
}

// FlushLater sets the time by which what a relaxed partition was given must be synced (flush.ms).
func (l *Logs) FlushLater(rep *Replica) {
	if rep.flushing || !rep.Unsynced() || rep.FlushMs >= env.Forever {
		return
	}
	rep.flushing = true
	l.flushAfter(rep.FlushMs, delayedFlush{id: rep.ID})
}

// syncCopyLater sets the time by which what a replica has caught up with must be synced.
func (l *Logs) syncCopyLater(rep *Replica) {
	if !rep.copying {
		rep.copying = true
		l.flushAfter(copySyncMs, delayedFlush{id: rep.ID, ofCopy: true})
	}
}

func (l *Logs) flushAfter(ms int64, flush delayedFlush) {
	id := l.NewID()
	l.delayedFlushes[id] = flush
	l.After(env.Key(env.TimerFlush, id), ms)
}

// FlushDue syncs a partition if something is left to sync.
func (l *Logs) FlushDue(id uint64) {
	flush := l.delayedFlushes[id]
	delete(l.delayedFlushes, id)
	rep, ok := l.Replicas[flush.id]
	if !ok {
		return
	}
	if flush.ofCopy {
		rep.copying = false
	} else {
		rep.flushing = false
	}
	if rep.Flush() {
		l.Sync(rep)
	}
}

// Sync asks the disk to make a partition durable. Once the logs are being closed, its last
// Checkpoint does that, and nothing may follow it.
func (l *Logs) Sync(rep *Replica) {
	if l.Stop < env.StopClosing {
		l.Disk(contract.DiskOp{Kind: contract.DiskSync, Stream: rep.ID, Generation: rep.Generation})
	}
}
