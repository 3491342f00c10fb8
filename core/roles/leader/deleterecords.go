package leader

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/logdir/checkpoint"
	"odradek/core/record"
	"odradek/core/stream"
)

// delayedDelete is one DeleteRecords under way. A start that its reply names is durable: the
// request waits for the checkpoint of log starts of each directory it touches, and only then do
// starts move, so that nobody ever saw one that a crash takes back. It is answered when the
// replicas on living brokers have moved theirs, too: whoever leads next gives no deleted record
// (Kafka's low watermark).
type delayedDelete struct {
	id       uint64
	request  *contract.Request
	response *kmsg.DeleteRecordsResponse
	needs    []needed
	moved    bool // the starts are
	late     bool // the request's time is up
}

// needed is the version of a directory's checkpoint of log starts that has the new one.
type needed struct {
	dir     stream.DirID
	version uint64
}

// OnDeleteRecords has checkpoints take the starts asked for, and answers when they hold them.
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
			start, code := l.newStart(d, topic.Topic, p.Partition, record.Offset(p.Offset), protected)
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

// newStart returns the log start that a partition will have, and notes what d needs for that.
// An offset of −1 is the high watermark.
func (l *Leader) newStart(d *delayedDelete, topic string, partition int32, offset record.Offset,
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
	if rep.StartInTier { // the pointer makes it durable
		l.remote.DeleteBelow(rep, offset)
		return max(offset, rep.LogStart()), errcode.None
	}
	start := max(offset, rep.Start, l.replica.LogStartCheckpoints[rep.ID])
	// Retention may have moved it there, and a crash takes that back.
	if start > rep.Start || start > 0 && !rep.BeginsDurably(start) {
		l.replica.CheckpointLogStart(rep.ID, start)
		for _, file := range l.replica.WantLogStart(rep) {
			if need := (needed{file.Dir, file.Version}); !slices.Contains(d.needs, need) {
				d.needs = append(d.needs, need)
			}
		}
	}
	return start, errcode.None
}

// TryCompleteDeletes goes on with what checkpoints hold by now: starts move, segments go, replies
// leave.
func (l *Leader) TryCompleteDeletes() {
	l.delayedDeletes = slices.DeleteFunc(l.delayedDeletes, func(d *delayedDelete) bool {
		for _, need := range d.needs {
			if !l.logdir.Dirs[need.dir].Failed && !l.logdir.Files.IsStored(need.dir, checkpoint.LogStarts,
				need.version) {
				return false
			}
		}
		return l.finishDeleting(d)
	})
}

// DeletingDue answers for those whose time is up.
func (l *Leader) DeletingDue(id uint64) {
	for _, d := range l.delayedDeletes {
		d.late = d.late || d.id == id
	}
	l.TryCompleteDeletes()
}

// finishDeleting moves the starts, and replies when all replicas have; false if it waits.
func (l *Leader) finishDeleting(d *delayedDelete) bool {
	waits := false
	for i := range d.response.Topics {
		t := &d.response.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			if p.ErrorCode != 0 {
				continue
			}
			if !d.moved {
				l.moveStart(t.Topic, p)
			}
			if p.ErrorCode == 0 {
				waits = l.startWaits(d, t.Topic, p) || waits
			}
		}
	}
	if d.moved = true; waits {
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
			if rep.StartInTier { // the same pointer may have applied retention
				p.LowWatermark = int64(low)
			}
			return false
		}
		if !d.late {
			return true
		}
		code = errcode.RequestTimedOut
	}
	p.ErrorCode, p.LowWatermark = int16(code), -1
	return false
}

func (l *Leader) moveStart(topic string, p *kmsg.DeleteRecordsResponseTopicPartition) {
	rep, code := l.replica.ReplicaFor(topic, record.UUID{}, p.Partition)
	start := record.Offset(p.LowWatermark)
	switch {
	case code != errcode.None:
	case rep.Failed() != errcode.None:
		code = rep.Failed()
	case rep.StartInTier:
		l.remote.DeleteBelow(rep, start)
		return
	case start > rep.Start && l.replica.LogStartCheckpoints[rep.ID] < start:
		code = errcode.UnknownTopicOrPartition // what the checkpoint holds is another topic's, of the same name
	}
	if code != errcode.None {
		p.ErrorCode, p.LowWatermark = int16(code), -1
		return
	}
	if start > rep.Start && rep.DeleteBelow(start) {
		l.replica.DeleteFiles(rep, start)
	}
	l.replica.StartMoved(rep)
	for _, w := range l.replica.Followers.All(rep.ID, nil) { // its followers are to hear of it now
		l.wake(w)
	}
	p.LowWatermark = int64(rep.Start)
}
