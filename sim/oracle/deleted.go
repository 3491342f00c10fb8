package oracle

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/mark"
)

// checkDeleted checks the deletion of segments of a client topic. The segments must be committed (oracle R6). Their
// deletion must also be justified by DeleteRecords, by their age, or by the size of the remaining log (R9).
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
		l.fail("R6",
			"%s: segments below offset %d were deleted, but deletion must not go past the high watermark, %d",
			o.name, op.To,
			now.HighWatermark)
	}
	keep := l.ledger.Retention(l.node.ID, o.topic.Name, o.partition)
	switch {
	case op.To <= keep.Asked:
		l.reach(mark.Trimmed)
	case op.To <= o.part.Expired: // a leader has proposed it
	case now.Leading || l.singleNode:
		l.checkRetention(op.To, o, &now, &keep)
	case keep.Led && op.To > max(keep.LeaderStart, o.part.Start): // Otherwise the leader has deleted them too.
		l.fail("R6", "%s: a follower deleted records below offset %d, but must not delete past the leader's log "+
			"start offset, %d",
			o.name, op.To, keep.LeaderStart)
	}
}

// checkProposals checks the log starts that a leader asks the controller to commit. Any replica may apply them later,
// when the topic may have another retention.
func (l *Logs) checkProposals(s *Step, call *contract.Call) {
	req, ok := call.Body.(*kmsg.AlterPartitionRequest)
	if !ok {
		return
	}
	proposals, _ := image.ProposedBounds(req)
	for _, p := range proposals {
		o := l.log(p.ID)
		now, ok := s.Core.Look(p.ID)
		if !ok || o.topic == nil {
			continue
		}
		keep := l.ledger.Retention(l.node.ID, o.topic.Name, o.partition)
		if p.Start > max(keep.Asked, o.part.Expired, now.LogStart) {
			l.checkRetention(p.Start, o, &now, &keep)
		}
	}
}

// checkRetention checks that retention justifies the deletion of the segments below an offset.
func (l *Logs) checkRetention(to record.Offset, o *log, now *LogState, keep *Retention) {
	justified := max(o.part.startBefore(l.run.Event()), o.part.Expired)
	o.part.Expired = max(o.part.Expired, to)
	dir, disk := o.root+o.name, l.node.Disk
	names, _ := disk.Names(dir)
	paths := WrittenFiles(dir, names)
	left := now.Bytes // bytes that are kept, plus deleted bytes after paths[i]
	for _, path := range paths {
		if size, _, next := l.summarize(path, keep); next > now.LogStart && next <= to {
			left -= size // The deletion is only proposed.
		}
	}
	for i := len(paths) - 1; i >= 0; i-- {
		size, newest, next := l.summarize(paths[i], keep)
		if i == len(paths)-1 && next < to {
			return // The deleted data has not been written yet, so its size is unknown.
		}
		if next == record.NoOffset || next > to || next <= justified {
			continue // The segment stays, or an earlier leader deleted it.
		}
		retained := (keep.Bytes < 0 || left < keep.Bytes) && (keep.Ms < 0 || int64(keep.Now)-int64(newest) <= keep.Ms)
		if retained && !l.exempt(l.corruptionOf(o).Overlaps(spanFrom(BaseOffset(paths[i]))), mark.ExemptCorruptFiles) {
			l.fail("R9", "%s: retention deleted records below offset %d too early: segment %s is within "+
				"retention.ms (%d), and the %d bytes in later segments do not reach retention.bytes",
				o.name, to, paths[i], keep.Ms, left)
			return
		}
		left += size
	}
}

// summarize returns the size of a segment's batches, their largest timestamp, and the offset that follows them.
func (l *Logs) summarize(path string, keep *Retention) (size int64, newest record.UnixMillis, next record.Offset) {
	data, _ := l.node.Disk.Peek(path)
	newest, next = record.NoTimestamp, record.NoOffset
	for it := record.Batches(data); it.Next(); {
		size, newest, next = size+int64(it.Batch.Size), max(newest, it.Batch.MaxTimestamp), it.Batch.NextOffset()
		if it.Batch.Attributes&record.AttrLogAppendTime != 0 {
			newest = max(newest, keep.Began)
		}
	}
	return size, newest, next
}
