package replica

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/stream"
)

// delayedPurge is a pending removal of the files of deleted segments.
type delayedPurge struct {
	stream stream.ID
	below  record.Offset
}

// DeleteFiles deletes the segments that are entirely below an offset. Their files are removed immediately or after
// file.delete.delay.ms.
func (l *Logs) DeleteFiles(rep *Replica, below record.Offset) {
	kept := rep.DeleteDelayMs > 0
	rep.deletedAt = rep.Ends.Log
	l.Disk(contract.DiskOp{Kind: contract.DiskDelete, Stream: rep.ID, To: below, Kept: kept})
	if kept {
		id := l.NewID()
		l.delayedPurges[id] = delayedPurge{rep.ID, below}
		l.After(env.Key(env.TimerPurge, id), rep.DeleteDelayMs)
	}
}

// mayBeDeleting reports whether deleted segments could reappear after a crash. The disk layer does not confirm
// deletions, but it completes each one before any later append.
func (r *Replica) mayBeDeleting() bool { return r.deletedAt > 0 && r.Ends.Durable <= r.deletedAt }

// PurgeDue removes the files of deleted segments, unless they were already removed with the partition.
func (l *Logs) PurgeDue(id uint64) {
	p := l.delayedPurges[id]
	delete(l.delayedPurges, id)
	if _, ok := l.Replicas[p.stream]; ok {
		l.Disk(contract.DiskOp{Kind: contract.DiskPurge, Stream: p.stream, To: p.below})
	}
}
