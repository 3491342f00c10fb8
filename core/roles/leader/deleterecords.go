package leader

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
)

// delayedDelete is a DeleteRecords request that waits until the controller has committed its log starts, and the
// replicas on running brokers have applied them (Kafka's low watermark).
type delayedDelete struct {
	id       uint64
	request  *contract.Request
	response *kmsg.DeleteRecordsResponse
	late     bool // the request's time is up
}

// OnDeleteRecords proposes the requested log starts, and responds when they apply.
func (l *Leader) OnDeleteRecords(r *contract.Request) {
	req := r.Body.(*kmsg.DeleteRecordsRequest)
	d := &delayedDelete{request: r, response: req.ResponseKind().(*kmsg.DeleteRecordsResponse)}
	protection := l.NodeConfig().Protection()
	for i := range req.Topics {
		topic := kmsg.NewDeleteRecordsResponseTopic()
		topic.Topic = req.Topics[i].Topic
		protected := protection.Covers(topic.Topic)
		for j := range req.Topics[i].Partitions {
			p := &req.Topics[i].Partitions[j]
			out := kmsg.NewDeleteRecordsResponseTopicPartition()
			out.Partition, out.LowWatermark = p.Partition, -1
			start, code := l.newStart(topic.Topic, p.Partition, record.Offset(p.Offset), protected)
			if out.ErrorCode = int16(code); code == errcode.None {
				out.LowWatermark = int64(start)
			}
			topic.Partitions = append(topic.Partitions, out)
		}
		d.response.Topics = append(d.response.Topics, topic)
	}
	d.id = l.NewID()
	l.delayedDeletes = append(l.delayedDeletes, d)
	l.After(env.Key(env.TimerDelete, d.id), int64(max(req.TimeoutMillis, 0)))
	l.TryCompleteDeletes()
}

// newStart returns the log start that a partition will have, and proposes it.
// An offset of −1 is the high watermark.
func (l *Leader) newStart(topic string, partition int32, offset record.Offset,
	protected bool) (record.Offset, errcode.Code) {
	rep, code := l.replica.ReplicaFor(topic, record.UUID{}, partition)
	switch {
	case code != errcode.UnknownTopicOrPartition && config.InternalTopic(topic):
		return 0, errcode.InvalidTopicException // only coordinators delete from it
	case code != errcode.None:
		return 0, code
	case rep.Failed() != errcode.None:
		return 0, rep.Failed()
	case !rep.Leading() || rep.Restoring:
		return 0, errcode.NotLeaderOrFollower
	case protected, rep.Compaction.On && !rep.Deletes, l.Config.Registry.Stores(topic), l.replica.ReadOnly(rep):
		return 0, errcode.PolicyViolation
	case !rep.StartInTier && len(rep.Assigned().Replicas) > 1 && l.KeepsLogStarts():
		return 0, errcode.PolicyViolation // a follower that missed the deletion would keep the records
	}
	if offset == -1 {
		offset = rep.HighWatermark()
	}
	if offset < 0 || offset > rep.HighWatermark() {
		return 0, errcode.OffsetOutOfRange
	}
	l.requestStart(rep, offset)
	return max(offset, rep.LogStart()), errcode.None
}

// requestStart proposes a log start, in the partition's tier pointer or in its bounds.
func (l *Leader) requestStart(rep *replica.Replica, start record.Offset) {
	if rep.StartInTier {
		l.remote.DeleteBelow(rep, start)
	} else {
		l.replica.RequestStart(rep, start)
	}
}

// TryCompleteDeletes responds to the requests that no longer wait.
func (l *Leader) TryCompleteDeletes() {
	l.delayedDeletes = slices.DeleteFunc(l.delayedDeletes, l.finishDeleting)
}

// DeletingDue answers for those whose time is up.
func (l *Leader) DeletingDue(id uint64) {
	for _, d := range l.delayedDeletes {
		d.late = d.late || d.id == id
	}
	l.TryCompleteDeletes()
}

// finishDeleting replies when all replicas have moved their starts; false if it waits.
func (l *Leader) finishDeleting(d *delayedDelete) bool {
	waits := false
	for i := range d.response.Topics {
		t := &d.response.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			if p.ErrorCode == 0 {
				waits = l.startWaits(d, t.Topic, p) || waits
			}
		}
	}
	if waits {
		return false
	}
	l.Timers.Cancel(env.Key(env.TimerDelete, d.id))
	l.Reply(contract.Reply{Conn: d.request.Conn, Correlation: d.request.Correlation, Key: d.request.Key,
		Body: d.response})
	return true
}

// startWaits reports whether a living replica still begins below what was deleted. When the
// request's time is up, or this node leads no more, it says so instead.
func (l *Leader) startWaits(d *delayedDelete, topic string, p *kmsg.DeleteRecordsResponseTopicPartition) bool {
	rep, code := l.replica.ReplicaFor(topic, record.UUID{}, p.Partition)
	if code == errcode.None {
		code = rep.Failed()
	}
	if code == errcode.None && !rep.Leading() {
		code = errcode.NotLeaderOrFollower
	}
	if code == errcode.None {
		low := rep.LowWatermark(func(id record.NodeID) bool {
			// A follower outside the ISR may wait for the store. It learns a tiered log's start from the pointer.
			b, ok := l.Committed.Broker(id)
			return ok && !b.Fenced && (!rep.StartInTier || slices.Contains(rep.Assigned().ISR, id))
		})
		if low = min(low, rep.LogStart()); low >= record.Offset(p.LowWatermark) {
			p.LowWatermark = int64(low) // the same commit may have applied retention
			return false
		}
		if !d.late {
			l.requestStart(rep, min(record.Offset(p.LowWatermark), rep.HighWatermark())) // again in a new leader epoch
			return true
		}
		code = errcode.RequestTimedOut
	}
	p.ErrorCode, p.LowWatermark = int16(code), -1
	return false
}
