package timeline

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// produce is a Produce request in flight.
type produce struct {
	at      time.Time
	client  string
	acks    int16
	batches []batch
}

// batch is one partition of such a request.
type batch struct {
	id              stream.ID
	records         int32
	end             record.Offset   // end offset; 0 if it was not appended on arrival
	inSync          []record.NodeID // the ISR on arrival
	synced          time.Time
	replicatedAt    time.Time     // when the slowest follower so far fetched it
	slowestFollower record.NodeID // that follower
}

func (r *reader) onProduceRequest(q *contract.Request) {
	p := &produce{at: r.now, client: q.ClientID, acks: q.Produce.Acks, batches: make([]batch, len(q.Produce.Partitions))}
	disk := r.player.Effects.Disk
	for i := range q.Produce.Partitions {
		given, b := &q.Produce.Partitions[i], &p.batches[i]
		b.id, b.records = r.streamOf(given.Topic, given.TopicID, given.Partition), given.Batch.LastOffsetDelta+1
		if t, ok := r.image.TopicByID(b.id.Topic); ok && b.id.Partition >= 0 && int(b.id.Partition) < len(t.Partitions) {
			b.inSync = t.Partitions[b.id.Partition].Isr
		}
		if j := slices.IndexFunc(disk, func(op contract.DiskOp) bool {
			return op.Kind == contract.DiskAppend && op.Stream == b.id
		}); j >= 0 {
			l := r.log(b.id)
			b.end, disk, l.waiting = disk[j].Batch.NextOffset(), disk[j+1:], append(l.waiting, b)
		}
	}
	r.logs.produces[requestKey{q.Conn, q.Correlation}] = p
}

// onProduceResponse examines a Produce response.
func (r *reader) onProduceResponse(reply *contract.Reply) {
	p := r.logs.produces[requestKey{reply.Conn, reply.Correlation}]
	delete(r.logs.produces, requestKey{reply.Conn, reply.Correlation})
	if p == nil || len(p.batches) != len(reply.Produce.Partitions) {
		return
	}
	var last *batch // the batch that delayed the response
	for i := range p.batches {
		b, result := &p.batches[i], &reply.Produce.Partitions[i]
		l := r.log(b.id)
		l.waiting = slices.DeleteFunc(l.waiting, func(other *batch) bool { return other == b })
		if result.Err != errcode.None {
			r.reportOnce(repeatKey{Refused, b.id, p.client + " " + result.Err.String(), 0}, func() *Happening {
				return r.reportRejected(p, b, result.Topic, result.Err, result.Message)
			})
			continue
		}
		if p.acks != 0 {
			l.acknowledged = max(l.acknowledged, result.BaseOffset+record.Offset(b.records))
		}
		if last == nil || r.concerns(b.id) {
			last = b
		}
	}
	if took := r.now.Sub(p.at); last != nil && took >= r.story.options.Slow {
		r.reportSlow(p, last, took)
	}
}

// concerns reports whether the current event affects a partition.
func (r *reader) concerns(id stream.ID) bool {
	ev := r.player.Step.Event
	if ev.Kind != contract.EvRequest || ev.Request.Fetch == nil {
		return ev.Stream == id
	}
	return slices.ContainsFunc(ev.Request.Fetch.Partitions,
		func(p api.FetchPartition) bool { return p.TopicID == id.Topic && p.Partition == id.Partition })
}

func (r *reader) reportRejected(p *produce, b *batch, topic string, code errcode.Code, message string) *Happening {
	h := &Happening{Kind: Refused, Code: code, Topic: topic, Because: message, Other: record.NoNode,
		Text: fmt.Sprintf("rejects a batch from client %q for partition %s-%d: %v", p.client, topic, b.id.Partition,
			code)}
	for _, why := range r.player.Effects.Reasons {
		if why.Rule == contract.RuleRefuses && why.Stream == b.id {
			h.Because = why.Because
		}
	}
	if waited := r.now.Sub(p.at); waited > 0 {
		h.Text = fmt.Sprintf("fails a produce request from client %q for %s-%d with error %v after %s",
			p.client, topic, b.id.Partition,
			code, formatDuration(waited))
		h.Other, h.Because = r.waitedFor(p, b)
		h.maxDuration = waited
	}
	return r.forPartition(b.id, h)
}

// waitedFor returns the follower that a batch has been waiting for, or NoNode, and an explanation.
func (r *reader) waitedFor(p *produce, b *batch) (record.NodeID, string) {
	if b.end == 0 {
		return record.NoNode,
			"the batch waited for its transaction coordinator, or for an earlier attempt of the same batch"
	}
	l, own := r.log(b.id), "the leader had not synced the batch to disk"
	switch {
	case !b.synced.IsZero():
		own = "the leader synced the batch to disk after " + formatDuration(b.synced.Sub(p.at))
	case l.noFsync && l.written >= b.end:
		own = "the leader had written the batch to its log"
	}
	for _, id := range b.inSync {
		if p.acks == -1 && id != r.node.ID && l.followers[id] < b.end {
			return id, fmt.Sprintf(
				"%s; follower node %d was in the ISR when the batch arrived, but has not fetched the batch", own, id)
		}
	}
	if p.acks == -1 && b.replicatedAt.After(b.synced) && (l.noFsync || !b.synced.IsZero()) {
		return b.slowestFollower, fmt.Sprintf("%s; node %d was the last follower to replicate the batch, after %s",
			own, b.slowestFollower, formatDuration(b.replicatedAt.Sub(p.at)))
	}
	return record.NoNode, own
}

func (r *reader) reportSlow(p *produce, b *batch, took time.Duration) {
	other, because := r.waitedFor(p, b)
	key := repeatKey{Slow, b.id, "", other}
	h := r.countRepeat(key)
	if h == nil {
		h = r.report(r.forPartition(b.id, &Happening{Kind: Slow, Other: other}))
		r.repeats[key] = h
	}
	if took > h.maxDuration {
		h.maxDuration, h.Because = took, because
		h.Text = fmt.Sprintf("takes %s to acknowledge a batch from client %q for partition %s", formatDuration(took),
			p.client,
			r.name(b.id))
	}
}
