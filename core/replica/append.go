package replica

import (
	"odradek/core/contract"
	"odradek/core/record"
)

// AppendTo assigns offsets and tells the disk. The producer's state changes in the same breath:
// were the append refused later, a retry would be taken for a duplicate (KAFKA-6683), so nothing
// may fail from here on but the directory as a whole.
func (l *Logs) AppendTo(rep *Replica, b *record.Batch) {
	if rep.Append(b, l.Now.Wall, l.NowMs()) {
		l.Roll(rep, b.BaseOffset)
	}
	l.Appended(rep, b)
}

// Appended tells the disk of a batch that has its place in the log, and remembers its producer.
func (l *Logs) Appended(rep *Replica, b *record.Batch) {
	l.expireProducers(rep)
	aborted := rep.Transacted(rep.Producers.Appended(b, l.Now.Wall))
	if b.Control() {
		rep.MarkerAppended(b.BaseOffset)
	}
	l.debit(rep.Dir, int64(b.Size))
	op := contract.DiskOp{Kind: contract.DiskAppend, Stream: rep.ID, Generation: rep.Generation, Batch: *b,
		Index: rep.Indexing(), Copied: rep.Following(), CatchesUp: l.catchesUp(rep), Aborted: aborted}
	if op.CatchesUp && rep.Syncs() {
		l.syncCopyLater(rep)
	} else {
		op.Sync = rep.SyncNow()
	}
	l.Effects.Disk = append(l.Effects.Disk, op)
	l.FlushLater(rep)
}

// catchesUp reports whether a replica is so far behind that nobody waits for it.
func (l *Logs) catchesUp(rep *Replica) bool { return !rep.InSync() && l.Fetchers.CatchesUp(rep.ID) }

// Roll has the disk begin a segment at base. All but a log's first come with the state of what lies
// below: recovery need not read that again.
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
