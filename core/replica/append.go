package replica

import (
	"odradek/core/contract"
	"odradek/core/controller/demotion"
	"odradek/core/env"
	"odradek/core/record"
)

// AppendTo assigns offsets to a batch and issues the disk write. It also updates the producer state immediately. If the
// append could fail afterwards, a retry would be mistaken for a duplicate (KAFKA-6683). From here on, the only allowed
// failure is that of the whole directory.
func (l *Logs) AppendTo(rep *Replica, b *record.Batch) {
	if rep.Append(b, l.Now.Wall, l.NowMs()) {
		l.Roll(rep, b.BaseOffset)
	}
	l.Appended(rep, b)
}

// Appended issues the disk write for a batch that already has its offsets, and updates the producer state.
func (l *Logs) Appended(rep *Replica, b *record.Batch) {
	rep.Ring.SetAppendTime(l.NowMs())
	l.expireProducers(rep, env.WorkPerStep)
	aborted := rep.Transacted(rep.Producers.Appended(b, l.Now.Wall))
	l.producersChanged(rep)
	if b.Control() {
		rep.MarkerAppended(b.BaseOffset)
	}
	rep.newBytes += int64(b.Size)
	l.countAppendedBytes(rep.Dir, int64(b.Size))
	op := contract.DiskOp{Kind: contract.DiskAppend, Stream: rep.ID, Generation: rep.Generation, Batch: *b,
		Index: rep.Indexing(), Copied: rep.Following(), CatchesUp: l.catchesUp(rep), Aborted: aborted}
	if op.CatchesUp && rep.Syncs() {
		l.syncCopyLater(rep)
	} else {
		op.Sync = rep.SyncNow()
	}
	if op.Sync {
		op.Deferrable, op.Silent = rep.DeferWrite()
	}
	l.Effects.Disk = append(l.Effects.Disk, op)
	l.FlushLater(rep)
	l.measureAppend(rep, &op)
}

// measureAppend measures the time until an append counts for the high watermark.
func (l *Logs) measureAppend(rep *Replica, op *contract.DiskOp) {
	l.logdir.AddLoad(rep.Dir, int64(op.Batch.Size))
	until := demotion.Written
	if op.Sync && rep.Syncs() {
		until = demotion.Synced
	}
	if op.CatchesUp {
		l.logdir.AddCatchUp(rep.Dir, int64(op.Batch.Size))
	} else {
		l.logdir.BeginWait(rep.Dir, rep.ID, rep.Ends.Log, until)
	}
}

// catchesUp reports whether a replica is so far behind that no acknowledgement depends on it.
func (l *Logs) catchesUp(rep *Replica) bool { return !rep.InSync() && l.Fetchers.CatchesUp(rep.ID) }

// Roll starts a new segment at base. Every segment but the first comes with a snapshot of the log's state, so that
// recovery need not read earlier segments.
func (l *Logs) Roll(rep *Replica, base record.Offset) {
	if most := min(rep.JitterMs, rep.Roll.Ms); most > 0 {
		rep.SetJitter(int64(l.Random.N(uint64(most))))
	}
	op := contract.DiskOp{Kind: contract.DiskRoll, Stream: rep.ID, Base: base, Index: rep.Indexing(),
		CatchesUp: l.catchesUp(rep)}
	if len(rep.Segments()) > 1 {
		op.State = rep.state()
		l.storedChanged(rep)
	}
	l.Effects.Disk = append(l.Effects.Disk, op)
}
