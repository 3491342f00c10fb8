package leader

import (
	"math"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
)

const (
	// gapsPerAppend limits the empty batches that one request appends to a partition. Each covers up to 2³¹ offsets.
	gapsPerAppend = 64
	// mirrorWaitMs bounds AppendRequest.TimeoutMs.
	mirrorWaitMs = 30_000
)

// delayedMirrorAppend is a MirrorAppend of which some batches are not committed yet.
type delayedMirrorAppend struct {
	conn        contract.ConnID
	correlation int32
	response    *mirror.AppendResponse
	streams     []stream.ID
	waiting     []bool
	left        int
}

// OnMirrorAppend appends batches from a mirror's source cluster at their original offsets.
func (l *Leader) OnMirrorAppend(r *contract.Request) {
	req := r.Body.(*mirror.AppendRequest)
	n, id := len(req.Partitions), l.NewID()
	d := &delayedMirrorAppend{conn: r.Conn, correlation: r.Correlation, waiting: make([]bool, n),
		streams: make([]stream.ID, n), response: req.ResponseKind().(*mirror.AppendResponse)}
	d.response.Partitions = make([]mirror.Appended, n)
	for i := range req.Partitions {
		p, out := &req.Partitions[i], &d.response.Partitions[i]
		d.streams[i] = stream.ID{Topic: p.TopicID, Partition: p.Partition}
		rep := l.replica.Replicas[d.streams[i]]
		if out.ErrorCode = l.checkMirrorState(rep, p); out.ErrorCode != errcode.None {
			continue
		}
		if !l.Guard(rep, func() { out.ErrorCode = l.appendMirrored(rep, p, out) }) {
			out.ErrorCode = errcode.KafkaStorageError
		}
	}
	// An append can acknowledge earlier appends to its partition, so the request starts to wait only after all appends
	// are done.
	for i := range req.Partitions {
		rep := l.replica.Replicas[d.streams[i]]
		if d.response.Partitions[i].ErrorCode == errcode.None && req.Partitions[i].End != record.NoOffset &&
			rep.Leading() && rep.Park(-1, rep.Ends.Log, id, int32(i)) {
			d.waiting[i] = true
			d.left++
		}
	}
	if d.left == 0 {
		l.replyMirrorAppend(d)
		return
	}
	if l.delayedMirrors == nil {
		l.delayedMirrors = map[uint64]*delayedMirrorAppend{}
	}
	l.delayedMirrors[id] = d
	l.After(env.Key(env.TimerMirrorAppend, id), int64(min(max(req.TimeoutMs, 0), mirrorWaitMs)))
}

// checkMirrorState checks that the mirror's copier and this leader agree on the partition's state.
func (l *Leader) checkMirrorState(rep *replica.Replica, p *mirror.Append) errcode.Code {
	if rep == nil || !rep.Leading() || rep.Extending {
		return errcode.NotLeaderOrFollower
	}
	t, committed := l.Committed.Mirrored(p.TopicID), l.replica.CommittedPartition(rep)
	switch epoch := rep.Assigned().LeaderEpoch; {
	case committed == nil || committed.LeaderEpoch != epoch || p.LeaderEpoch != epoch:
		return errcode.FencedLeaderEpoch
	case !t.ReadOnly() || t.Generation != p.Generation || t.State == mirror.Stopped:
		return errcode.FencedStateEpoch
	case p.End != record.NoOffset && (t.State != mirror.Copying || l.Committed.Mirror(t.Mirror).Paused):
		return errcode.FencedStateEpoch
	}
	return errcode.None
}

func (l *Leader) appendMirrored(rep *replica.Replica, p *mirror.Append, out *mirror.Appended) errcode.Code {
	l.configureEarly(rep)
	if l.Committed.Mirrored(p.TopicID).State == mirror.Promoting {
		out.Seal = l.committedSeal(rep)
		return errcode.None
	}
	if p.End != record.NoOffset && p.End != rep.Ends.Log {
		return errcode.OutOfOrderSequenceNumber
	}
	if p.End != record.NoOffset {
		l.followSourceStart(rep, p.SourceStart) // also on a full disk, because it frees space
	}
	if code := l.checkMirrorAppend(rep, p); code != errcode.None || p.End == record.NoOffset {
		return code
	}
	rep.Mirroring().Checked(p.Generation, p.SourceEpoch)
	first := rep.Ends.Log
	if len(p.Batches) > 0 {
		first = p.Batches[0].BaseOffset
	} else if p.Skips {
		first = p.SourceStart
	}
	if first > rep.Ends.Log && p.SourceStart > rep.Ends.Log {
		if rep.LogStart() < rep.Ends.Log {
			return errcode.OffsetNotAvailable // delete the earlier records before aborting their transactions
		}
		out.Skipped = l.skipDeleted(rep, min(first, p.SourceStart))
	}
	gaps := l.Config.Limits.Of(gapsPerAppend)
	if !l.appendGaps(rep, first, &gaps) {
		return errcode.None // the copier resumes at the new log end offset
	}
	for i := range p.Batches {
		b := record.Batch(p.Batches[i])
		if b.BaseOffset < rep.Ends.Log { // the network layer has already checked their order
			return errcode.InvalidRecord
		}
		if gaps++; !l.appendGaps(rep, b.BaseOffset, &gaps) {
			break
		}
		l.replica.AppendTo(rep, &b)
	}
	return errcode.None
}

// checkMirrorAppend applies the same checks as for a produce request with acks=all.
func (l *Leader) checkMirrorAppend(rep *replica.Replica, p *mirror.Append) errcode.Code {
	size := int64(0)
	for i := range p.Batches {
		size += int64(p.Batches[i].Size) + record.HeaderSize
	}
	switch code := rep.CanAppend(-1); {
	case code != errcode.None:
		return code
	case size > 0 && !l.logdir.Fits(&l.logdir.Dirs[rep.Dir], int32(min(size, math.MaxInt32))):
		return errcode.KafkaStorageError
	case size > 0 && l.needsFullFollower(rep):
		return errcode.NotEnoughReplicas
	}
	return errcode.None
}

// appendGaps fills the log with empty batches up to an offset. It returns false if the budget ran out first.
func (l *Leader) appendGaps(rep *replica.Replica, next record.Offset, budget *int) bool {
	for ; rep.Ends.Log < next && *budget > 0; *budget-- {
		gap := record.Gap(rep.Ends.Log, next, rep.Assigned().LeaderEpoch)
		l.replica.AppendTo(rep, &gap)
	}
	return rep.Ends.Log >= next
}

// followSourceStart deletes the committed records that the source has deleted.
func (l *Leader) followSourceStart(rep *replica.Replica, start record.Offset) {
	if start = min(start, rep.ReadEnd()); start > rep.LogStart() && !rep.Held && !l.DeletionsPaused() {
		l.requestStart(rep, start)
	}
}

// skipDeleted starts a gap for offsets that the source has deleted, and returns the size of the gap. The deleted
// offsets may have held the marker of any open transaction, or a reset marker. The gap therefore begins with markers
// that abort the open transactions and clear the producer state.
func (l *Leader) skipDeleted(rep *replica.Replica, next record.Offset) int64 {
	from, t := rep.Ends.Log, l.Committed.Mirrored(rep.ID.Topic)
	if from == 0 && t.RecoveryPoint(l.Committed.Mirror(t.Mirror)) == 0 {
		return 0 // the first copy starts at the source's log start
	}
	l.Note(contract.NoteMirrorSkipped, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
		env.Number("from", from), env.Number("to", next))
	if rep.Producers.Len() > 0 {
		l.resetProducers(rep, int64(next-from-1))
	}
	return int64(next - from)
}

// mirrorAcked records the result of one partition of a MirrorAppend. It returns false if the ID does not belong to a
// pending MirrorAppend.
func (l *Leader) mirrorAcked(id uint64, index int32, code errcode.Code) bool {
	d, ok := l.delayedMirrors[id]
	if !ok || !d.waiting[index] {
		return ok
	}
	d.waiting[index], d.response.Partitions[index].ErrorCode = false, code
	if d.left--; d.left == 0 {
		l.MirrorAppendDue(id)
	}
	return true
}

// MirrorAppendDue responds to a MirrorAppend. Partitions that are still waiting get REQUEST_TIMED_OUT.
func (l *Leader) MirrorAppendDue(id uint64) {
	d, ok := l.delayedMirrors[id]
	if !ok {
		return
	}
	delete(l.delayedMirrors, id)
	l.Timers.Cancel(env.Key(env.TimerMirrorAppend, id))
	l.replyMirrorAppend(d)
}

func (l *Leader) replyMirrorAppend(d *delayedMirrorAppend) {
	for i, id := range d.streams {
		out := &d.response.Partitions[i]
		if d.waiting[i] {
			out.ErrorCode = errcode.RequestTimedOut
		}
		if rep := l.replica.Replicas[id]; rep != nil {
			out.Start, out.HighWatermark, out.End = rep.LogStart(), rep.ReadEnd(), rep.Ends.Log
		}
	}
	l.Reply(contract.Reply{Conn: d.conn, Correlation: d.correlation, Key: api.MirrorAppend, Body: d.response})
}
