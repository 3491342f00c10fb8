package timeline

import (
	"fmt"
	"time"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// logs holds the state of a process's logs, and the requests that wait for them.
type logs struct {
	byID     map[stream.ID]*log
	before   map[stream.ID]*log // the logs of the previous process
	produces map[requestKey]*produce
	fetches  map[requestKey]fetch
}

type log struct {
	written, synced record.Offset
	acknowledged    record.Offset // end of what this node acknowledged as leader
	noFsync         bool
	unsynced        []unsyncedBatch // sorted by offset
	followers       map[record.NodeID]record.Offset
	waiting         []*batch
}

// unsyncedBatch is a batch that waits for a sync.
type unsyncedBatch struct {
	end record.Offset
	at  time.Time
}

// fetch is a consumer's Fetch request in flight.
type fetch struct {
	at     time.Time
	client string
	*api.FetchRequest
}

func newLogs(before map[stream.ID]*log) logs {
	return logs{map[stream.ID]*log{}, before, map[requestKey]*produce{}, map[requestKey]fetch{}}
}

func (r *reader) log(id stream.ID) *log {
	if r.logs.byID[id] == nil {
		r.logs.byID[id] = &log{followers: map[record.NodeID]record.Offset{}}
	}
	return r.logs.byID[id]
}

func (r *reader) watchLogs() {
	ev, fx := r.player.Step.Event, &r.player.Effects
	switch ev.Kind {
	case contract.EvOpened:
		r.onLogOpened(ev.Stream, ev.Opened)
	case contract.EvWritten:
		r.log(ev.Stream).written = ev.UpTo
	case contract.EvDurable, contract.EvCheckpointed:
		r.synced(ev.Stream, ev.UpTo)
	case contract.EvTruncated:
		l := r.log(ev.Stream)
		l.written, l.synced, l.unsynced = ev.Opened.LogEnd, ev.Opened.LogEnd, nil
	case contract.EvRequest:
		r.onRequest(ev.Request)
	case contract.EvConnClosed:
		for at := range r.logs.fetches {
			if at.conn == ev.Conn {
				delete(r.logs.fetches, at)
			}
		}
	}
	for i := range fx.Disk {
		r.watchDisk(&fx.Disk[i])
	}
	for i := range fx.Replies {
		if reply := &fx.Replies[i]; reply.Produce != nil {
			r.onProduceResponse(reply)
		} else if reply.Fetch != nil && !reply.Fetch.Follower {
			r.onFetchResponse(reply)
		}
	}
	for _, why := range fx.Reasons {
		if why.Rule == contract.RuleLags {
			r.reportOnce(repeatKey{Lags, why.Stream, "", why.Node}, func() *Happening {
				return r.forPartition(why.Stream,
					&Happening{Kind: Lags, Other: why.Node, Quiet: true, Because: why.Because,
						Text: fmt.Sprintf("asks the controller to remove node %d from the ISR of %s",
							why.Node, r.name(why.Stream))})
			})
		}
	}
}

func (r *reader) watchDisk(op *contract.DiskOp) {
	switch l := r.log(op.Stream); {
	case op.Kind == contract.DiskAppend:
		if l.noFsync = !op.Sync; op.Sync {
			l.unsynced = append(l.unsynced, unsyncedBatch{op.Batch.NextOffset(), r.now})
		}
	case op.Kind == contract.DiskTruncate && op.Stream != stream.Metadata:
		h := &Happening{Kind: Cut, Other: r.leaderOf(op.Stream), Text: "deletes its replica of " + r.name(op.Stream) +
			" in order to copy the partition again from the leader"}
		if !op.All {
			h.Text = fmt.Sprintf("truncates the log of %s at offset %d", r.name(op.Stream), op.To)
			h.Because = fmt.Sprintf("the leader, node %d, does not have the truncated records", h.Other)
		}
		r.report(r.forPartition(op.Stream, h))
	}
}

func (r *reader) leaderOf(id stream.ID) record.NodeID {
	if t, ok := r.image.TopicByID(id.Topic); ok && int(id.Partition) < len(t.Partitions) {
		return t.Partitions[id.Partition].Leader
	}
	return record.NoNode
}

// onLogOpened compares the result of recovery with what the previous process had written.
func (r *reader) onLogOpened(id stream.ID, o *contract.Opened) {
	*r.log(id) = log{written: o.LogEnd, synced: o.Durable, followers: map[record.NodeID]record.Offset{}}
	was := r.logs.before[id]
	if was == nil || o.LogEnd >= was.written {
		return
	}
	h := &Happening{Kind: Lost, Topic: o.Topic, cause: r.life.started,
		Text: fmt.Sprintf("recovers %s-%d only up to offset %d, but had written up to offset %d", o.Topic, id.Partition,
			o.LogEnd, was.written)}
	if was.acknowledged > o.LogEnd {
		h.Text += fmt.Sprintf(" and acknowledged up to %d", was.acknowledged)
	}
	switch {
	case o.LogEnd < was.synced:
		h.Because = fmt.Sprintf(
			"the disk had confirmed an fsync up to offset %d, so the disk lost data or was replaced",
			was.synced)
	case was.noFsync:
		h.Because = fmt.Sprintf("for this topic, the broker acknowledges without fsync (flush.messages is not 1); "+
			"only offsets up to %d were synced, and a power loss destroys unsynced records", was.synced)
	default:
		h.Because, h.Quiet = "the missing records had been neither synced to disk nor acknowledged to a producer", true
	}
	r.report(r.forPartition(id, h))
}

func (r *reader) synced(id stream.ID, upTo record.Offset) {
	l := r.log(id)
	l.synced = upTo
	for _, b := range l.waiting {
		if b.end <= upTo && b.synced.IsZero() {
			b.synced = r.now
		}
	}
	took := time.Duration(0)
	for ; len(l.unsynced) > 0 && l.unsynced[0].end <= upTo; l.unsynced = l.unsynced[1:] {
		took = max(took, r.now.Sub(l.unsynced[0].at))
	}
	if took < r.story.options.Slow {
		return
	}
	key := repeatKey{kind: DiskSlow}
	h := r.countRepeat(key)
	if h == nil {
		h = r.report(&Happening{Kind: DiskSlow, At: r.now.Add(-took)})
		r.repeats[key] = h
	}
	if took > h.maxDuration {
		h.maxDuration, h.Text = took, "has a slow disk: a write and fsync take up to "+formatDuration(took)
	}
}

func (r *reader) onRequest(q *contract.Request) {
	switch f := q.Fetch; {
	case q.Produce != nil:
		r.onProduceRequest(q)
	case f != nil && f.ReplicaID >= 0:
		for _, p := range f.Partitions {
			l := r.log(stream.ID{Topic: p.TopicID, Partition: p.Partition})
			for _, b := range l.waiting {
				if b.end <= p.Offset && b.end > l.followers[f.ReplicaID] {
					b.slowestFollower, b.replicatedAt = f.ReplicaID, r.now
				}
			}
			l.followers[f.ReplicaID] = p.Offset
		}
	case f != nil:
		r.logs.fetches[requestKey{q.Conn, q.Correlation}] = fetch{r.now, q.ClientID, f}
	}
}

func (r *reader) streamOf(topic string, id record.UUID, partition int32) stream.ID {
	if t, ok := r.image.Topic(topic); ok {
		id = t.ID
	}
	return stream.ID{Topic: id, Partition: partition}
}

// onFetchResponse examines a Fetch response to a consumer.
func (r *reader) onFetchResponse(reply *contract.Reply) {
	f, ok := r.logs.fetches[requestKey{reply.Conn, reply.Correlation}]
	if delete(r.logs.fetches, requestKey{reply.Conn, reply.Correlation}); !ok {
		return
	}
	got := false
	for i := range reply.Fetch.Partitions {
		p := &reply.Fetch.Partitions[i]
		got = got || len(p.Extents) > 0 || p.Err != errcode.None
		if p.Err != errcode.OffsetOutOfRange && p.Err != errcode.CorruptMessage {
			continue
		}
		id := r.streamOf(p.Topic, p.TopicID, p.Partition)
		r.reportOnce(repeatKey{Missing, id, f.client, 0}, func() *Happening { return r.missing(id, &f, p.Err) })
	}
	for i := 0; !got && i < len(f.Partitions) && r.now.Sub(f.at) >= r.story.options.Slow; i++ {
		p := &f.Partitions[i]
		id := r.streamOf(p.Topic, p.TopicID, p.Partition)
		r.reportOnce(repeatKey{Idle, id, f.client, 0}, func() *Happening {
			return r.forPartition(id, &Happening{Kind: Idle, Quiet: true,
				Text: fmt.Sprintf("a fetch from client %q waits %s for records of partition %s",
					f.client, formatDuration(r.now.Sub(f.at)), r.name(id)),
				Because: fmt.Sprintf("the fetch requested at least %s from offset %d, but less data than that was "+
					"committed within fetch.max.wait.ms", formatCount(int(f.MinBytes), "byte"), p.Offset)})
		})
	}
}

func (r *reader) missing(id stream.ID, f *fetch, code errcode.Code) *Happening {
	h := &Happening{Kind: Missing, Code: code, Text: fmt.Sprintf("returns the error %v to consumer %q for partition %s",
		code, f.client, r.name(id))}
	state, _ := r.player.Core.Look(id)
	h.Because = fmt.Sprintf("the log starts at offset %d and ends at %d", state.LogStart, state.LogEnd)
	for _, p := range f.Partitions {
		if r.streamOf(p.Topic, p.TopicID, p.Partition) == id {
			h.Because = fmt.Sprintf("the consumer requested offset %d, but %s", p.Offset, h.Because)
			if p.Offset < state.LogStart {
				h.Member = belowStart
			}
		}
	}
	return r.forPartition(id, h)
}

// belowStart is the value of Member in a Missing event whose offset had been deleted.
const belowStart = "below"
