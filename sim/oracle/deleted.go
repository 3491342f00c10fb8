package oracle

import (
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/sim/mark"
)

// checkDeleted looks at segments of a client's topic that go: they must be committed (R6), and
// clients have asked for that, or they are too old, or more than is to be kept without them (R9).
func (l *Logs) checkDeleted(s *Step, op *contract.DiskOp, o *log) {
	if op.All || o.topic == nil {
		if !op.All {
			l.reach(mark.Trimmed)
		}
		return
	}
	l.reach(mark.Retained)
	now, ok := s.Core.Look(op.Stream)
	if !ok {
		return
	}
	if now.LogEnd == op.To {
		l.reach(mark.RetainedAll)
	}
	if op.To > now.HighWatermark {
		l.broken("R6",
			"%s: segments below offset %d were deleted, but deletion must not go past the high watermark, %d",
			o.name, op.To,
			now.HighWatermark)
	}
	keep := l.ledger.Retention(l.node.ID, o.topic.Name, o.partition)
	switch {
	case op.To <= keep.Asked:
		l.reach(mark.Trimmed)
	case now.Leading || l.alone:
		l.checkRetention(op, o, &now, &keep)
	case keep.Led && op.To > max(keep.LeaderStart, o.part.Start): // else its leader has deleted them
		l.broken("R6", "%s: a follower deleted records below offset %d, but must not delete past the leader's log "+
			"start offset, %d",
			o.name, op.To, keep.LeaderStart)
	}
}

func (l *Logs) checkRetention(op *contract.DiskOp, o *log, now *LogState, keep *Retention) {
	folder, disk := o.root+o.name, l.node.Disk
	names, _ := disk.Names(folder)
	paths := WrittenFiles(folder, names)
	left := now.Bytes // what is kept, and what goes behind paths[i]
	for i := len(paths) - 1; i >= 0 && !l.damaged(o); i-- {
		data, _ := disk.Peek(paths[i])
		youngest, next := record.NoTimestamp, record.NoOffset
		for it := record.Batches(data); it.Next(); {
			youngest, next = max(youngest, it.Batch.MaxTimestamp), it.Batch.NextOffset()
		}
		if i == len(paths)-1 && next < op.To {
			return // what goes is not written yet: nothing tells how much it is
		}
		if next == record.NoOffset || next > op.To || next <= o.part.startBefore(l.run.Event()) {
			continue // it stays, or an earlier leader has deleted it
		}
		if (keep.Bytes < 0 || left < keep.Bytes) && (keep.Ms < 0 || int64(keep.Now)-int64(youngest) <= keep.Ms) {
			l.broken("R9", "%s: retention deleted records below offset %d too early: segment %s is within "+
				"retention.ms (%d), and the %d bytes in later segments do not reach retention.bytes",
				o.name, op.To, paths[i], keep.Ms, left)
			return
		}
		left += int64(len(data))
	}
}
