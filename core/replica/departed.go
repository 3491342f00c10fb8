package replica

import (
	"odradek/core/contract"
	"odradek/core/logdir/checkpoint"
	"odradek/core/stream"
)

// KeepHighWatermark keeps a removed replica in the high watermark checkpoint while its log stays on disk. After a
// restart, the broker can upload only records that it knows to be committed.
func (l *Logs) KeepHighWatermark(rep *Replica) {
	if l.departed == nil {
		l.departed = map[stream.ID]*Replica{}
	}
	l.departed[rep.ID] = rep
	l.logdir.Files.Want(rep.Dir, checkpoint.HighWatermarks)
}

// ForgetHighWatermark ends KeepHighWatermark, if that was called.
func (l *Logs) ForgetHighWatermark(id stream.ID) {
	if rep := l.departed[id]; rep != nil {
		delete(l.departed, id)
		var listed checkpoint.Set
		listed.Add(checkpoint.HighWatermarks)
		l.logdir.Files.Removed(rep.Dir, rep.Topic, listed)
	}
}

// SyncDeparted syncs the logs of removed replicas at a graceful shutdown, because the closing pass does not visit them.
func (l *Logs) SyncDeparted() {
	for _, id := range SortedIDs(l.departed) {
		if rep := l.departed[id]; rep.Ends.Durable < rep.Ends.Log && !l.logdir.Dirs[rep.Dir].Failed {
			l.Disk(contract.DiskOp{Kind: contract.DiskSync, Stream: id, Generation: rep.Generation})
		}
	}
}

// listDeparted adds the entry of a removed replica, if it has one.
func (l *Logs) listDeparted(b *checkpoint.Build, id stream.ID) {
	if rep := l.departed[id]; rep != nil && rep.Dir == b.Dir && b.Kind == checkpoint.HighWatermarks {
		at, _ := l.checkpointed(rep, b.Kind)
		b.Add(rep.Topic, id.Partition, at)
	}
}
