package proto

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
)

// Versions of the requests for offsets: 4 of ListOffsets names the leader epoch, and so does 3 of OffsetForLeaderEpoch.
const (
	listOffsetsVersion = 8
	epochEndVersion    = 4
)

// partitionAsk is an offset asked for.
type partitionAsk struct {
	id    uint64
	p     *inPartition
	seeks uint64
	next  record.Offset // of the partition, then
}

// takeAsk returns the partition of a request for an offset; nil if it was sought elsewhere since, taken away, or a fetch that was under way has moved it: an
// answer about where it was says nothing of where it is.
func (k *Consumer) takeAsk(id uint64) *inPartition {
	i := slices.IndexFunc(k.asks, func(a partitionAsk) bool { return a.id == id })
	if i < 0 {
		return nil
	}
	a := k.asks[i]
	k.asks = slices.Delete(k.asks, i, i+1)
	if a.seeks != a.p.seeks || k.find(a.p.topic, a.p.partition) != a.p {
		return nil
	}
	a.p.asked = false
	if a.p.next != a.next {
		return nil
	}
	return a.p
}

// settle finds out where a partition is to be read from, if that is not known, and whether the leader of a new epoch has what was read (KIP-320).
func (k *Consumer) settle(c *Client, p *inPartition) {
	l, ok := k.leader(c, p)
	if !ok {
		k.missing(c, p)
		return
	}
	switch {
	case p.next == record.NoOffset:
		k.ask(c, p, l, k.listOffsets(p, l), listOffsetsVersion)
	case l.epoch > p.checked && l.epoch >= 0 && p.epoch >= 0:
		k.ask(c, p, l, epochEnd(p, l), epochEndVersion)
	}
}

// leader returns where a partition is led. Nobody of an older epoch than the records before the position leads it: he may be cut off, and would call the position outside the log.
func (k *Consumer) leader(c *Client, p *inPartition) (leader, bool) {
	l, ok := c.meta.leaderOf(p.topic, p.partition)
	if ok && l.epoch >= 0 && p.epoch > l.epoch {
		c.meta.saw(p.topic, p.partition, p.epoch)
		return leader{broker: -1}, false
	}
	return l, ok
}

// missing looks at why a partition has no leader.
func (k *Consumer) missing(c *Client, p *inPartition) {
	t := c.meta.topics[p.topic]
	switch {
	case t.heard < 0 || c.meta.asked:
	case p.epoch >= 0 && c.meta.behind != "" && c.now-p.heard > c.cfg.MetadataMaxAge: // all tell of older ones: what was committed may be of another cluster
		t.partitions[p.partition].epoch, p.epoch = record.NoEpoch, record.NoEpoch
		c.meta.stale = true
	case t.code != errcode.None && !Retriable(t.code):
		k.fail(p, &Error{Op: "Fetch", Topic: p.topic, Partition: p.partition, Code: t.code})
	default:
		c.meta.stale = true
	}
}

// timestamp is what ListOffsets is asked for.
func (s Start) timestamp(reset Reset) record.UnixMillis {
	switch {
	case s.kind == startTime:
		return s.time
	case s.kind == startNotBefore:
		return -2
	case s.kind == startDefault && reset != ResetLatest:
		return -2
	}
	return -1
}

func (k *Consumer) listOffsets(p *inPartition, l leader) kmsg.Request {
	req := kmsg.NewPtrListOffsetsRequest()
	req.ReplicaID = -1
	if k.cfg.ReadCommitted { // the end is where the first open transaction begins: what it has written is still to be read
		req.IsolationLevel = 1
	}
	t := kmsg.NewListOffsetsRequestTopic()
	t.Topic = p.topic
	q := kmsg.NewListOffsetsRequestTopicPartition()
	q.Partition, q.CurrentLeaderEpoch, q.Timestamp = p.partition, int32(l.epoch), int64(p.start.timestamp(k.cfg.Reset))
	t.Partitions = append(t.Partitions, q)
	req.Topics = append(req.Topics, t)
	return req
}

func epochEnd(p *inPartition, l leader) kmsg.Request {
	req := kmsg.NewPtrOffsetForLeaderEpochRequest()
	req.ReplicaID = -1
	t := kmsg.NewOffsetForLeaderEpochRequestTopic()
	t.Topic = p.topic
	q := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	q.Partition, q.CurrentLeaderEpoch, q.LeaderEpoch = p.partition, int32(l.epoch), int32(p.epoch)
	t.Partitions = append(t.Partitions, q)
	req.Topics = append(req.Topics, t)
	return req
}

func (k *Consumer) ask(c *Client, p *inPartition, l leader, req kmsg.Request, most int16) {
	at := c.peer(l.broker, forAll)
	if at == nil || !c.reach(at) {
		return
	}
	k.last++
	if !c.ask(at, req, most, tag{ownConsumer, k.last}, c.cfg.RequestTimeout) {
		if _, validation := req.(*kmsg.OffsetForLeaderEpochRequest); validation {
			p.checked = l.epoch // an old broker, which nobody can ask
			return
		}
		k.fail(p, c.unsupported(at, api.Key(req.Key()).String(), api.Key(req.Key()), most))
		return
	}
	p.asked = true
	k.asks = append(k.asks, partitionAsk{k.last, p, p.seeks, p.next})
}

// listed takes the offset at which a partition begins.
func (k *Consumer) listed(c *Client, p *inPartition, from *peer, resp *kmsg.ListOffsetsResponse) {
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		k.again(c, p)
		return
	}
	told := &resp.Topics[0].Partitions[0]
	if code := errcode.Code(told.ErrorCode); code != errcode.None {
		k.refused(c, p, from, "ListOffsets", code)
		return
	}
	offset := record.Offset(told.Offset)
	switch {
	case offset == record.NoOffset && p.start.kind == startTime && p.start.time >= 0: // nothing is that new
		p.start = Latest(0)
		return
	case p.start.kind == startEnd && p.start.offset > 0:
		// So many before the end, but not before the log start, which is asked for next.
		p.watermark = offset
		p.start = Start{kind: startNotBefore, offset: max(offset-p.start.offset, 0)}
		return
	case p.start.kind == startNotBefore:
		offset = max(offset, p.start.offset)
	}
	p.failures, p.why, p.heard = 0, nil, c.now
	if p.position != record.NoOffset { // nobody sought: the policy does
		c.fx.Moved = append(c.fx.Moved, Moved{p.topic, p.partition, p.position, offset})
	}
	p.next, p.position = offset, offset
	p.checked = record.Epoch(told.LeaderEpoch)
}

// epochEnds takes where the epoch of the last record that was read ends in the leader's log.
func (k *Consumer) epochEnds(c *Client, p *inPartition, from *peer, resp *kmsg.OffsetForLeaderEpochResponse) {
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		k.again(c, p)
		return
	}
	told := &resp.Topics[0].Partitions[0]
	if code := errcode.Code(told.ErrorCode); code != errcode.None {
		k.refused(c, p, from, "OffsetForLeaderEpoch", code)
		return
	}
	if end := record.Offset(told.EndOffset); end >= 0 && end < p.next {
		k.fail(p, &Error{Op: "Fetch", Topic: p.topic, Partition: p.partition, Cause: ErrTruncated,
			Hint: fmt.Sprintf("the consumer read offset %d, but leader epoch %d now ends at offset %d; seek to that "+
				"offset to read the replacement records", p.next-1, p.epoch, end)})
		return
	}
	p.failures, p.why = 0, nil
	if l, ok := c.meta.leaderOf(p.topic, p.partition); ok {
		p.checked = l.epoch
	}
}
