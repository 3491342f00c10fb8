package replica

import (
	"odradek/core/contract"
	"odradek/core/env"
)

// FlushLater sets the time by which what a relaxed partition was given must be synced (flush.ms).
func (l *Logs) FlushLater(rep *Replica) {
	if rep.flushing || !rep.Unsynced() || rep.FlushMs >= env.Forever {
		return
	}
	rep.flushing = true
	id := l.NewID()
	l.delayedFlushes[id] = rep.ID
	l.After(env.Key(env.TimerFlush, id), rep.FlushMs)
}

// FlushDue syncs a partition if something is left to sync.
func (l *Logs) FlushDue(id uint64) {
	rep, ok := l.Replicas[l.delayedFlushes[id]]
	delete(l.delayedFlushes, id)
	if !ok {
		return
	}
	rep.flushing = false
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
