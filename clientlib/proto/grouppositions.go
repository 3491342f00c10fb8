package proto

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// positionLookup is the state of the OffsetFetch for newly assigned partitions.
type positionLookup struct {
	inFlight uint64 // the ID of the request in flight, or 0
	retryAt  int64
	failures int
}

func (l *positionLookup) backOff(c *Client, id uint64) {
	if l.inFlight == id {
		l.inFlight = 0
		l.failures++
		l.retryAt = c.now + c.backoff(c.cfg.RetryBackoff, c.cfg.RetryBackoffMax, l.failures)
	}
}

// lookUpPositions fetches committed offsets. It waits while the application handles an event, because a seek there
// makes the lookup unnecessary.
func (g *Group) lookUpPositions(c *Client) {
	if g.positions.inFlight != 0 || c.now < g.positions.retryAt || len(g.events) > 0 && g.events[0].delivered {
		return
	}
	var of []TopicPartition
	for _, p := range g.consumer.list {
		if p.needsCommittedOffset() && p.failed == nil {
			of = append(of, TopicPartition{p.topic, p.partition})
		}
	}
	if len(of) == 0 {
		return
	}
	at, err := g.peer(c, forAll)
	if err != nil {
		g.fail(c, err)
	}
	if at == nil {
		return
	}
	g.lastID++
	if !c.ask(at, CommittedRequest(g.cfg.ID, of, true), commitVersion, tag{ownGroup, g.lastID}, c.cfg.RequestTimeout) {
		g.fail(c, c.unsupported(at, "OffsetFetch "+g.cfg.ID, 9, commitVersion))
		return
	}
	g.positions.inFlight = g.lastID
}

// CommittedRequest builds an OffsetFetch request for the given partitions, or for all if of is nil. With stable, the
// coordinator returns a retriable error for an offset that an open transaction is about to change.
func CommittedRequest(group string, of []TopicPartition, stable bool) *kmsg.OffsetFetchRequest {
	req := kmsg.NewPtrOffsetFetchRequest()
	req.Group, req.RequireStable = group, stable
	reqGroup := kmsg.NewOffsetFetchRequestGroup()
	reqGroup.Group = group
	of = slices.Clone(of)
	slices.SortFunc(of, comparePartitions)
	for _, t := range byTopic(of) {
		old := kmsg.NewOffsetFetchRequestTopic()
		old.Topic, old.Partitions = t.Topic, t.Partitions
		req.Topics = append(req.Topics, old)
		named := kmsg.NewOffsetFetchRequestGroupTopic()
		named.Topic, named.Partitions = t.Topic, t.Partitions
		reqGroup.Topics = append(reqGroup.Topics, named)
	}
	req.Groups = append(req.Groups, reqGroup)
	return req
}

// CommittedOffset is the result of OffsetFetch for one partition.
type CommittedOffset struct {
	GroupOffset // Offset is NoOffset if nothing is committed
	Code        errcode.Code
}

// Committed decodes the response to a CommittedRequest, in any version.
func Committed(resp *kmsg.OffsetFetchResponse) (list []CommittedOffset, code errcode.Code) {
	add := func(topic string, partition int32, offset int64, epoch int32, metadata *string, code int16) {
		o := GroupOffset{TopicPartition: TopicPartition{topic, partition}, Offset: record.Offset(offset),
			LeaderEpoch: record.Epoch(epoch)}
		if metadata != nil {
			o.Metadata = *metadata
		}
		list = append(list, CommittedOffset{o, errcode.Code(code)})
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			epoch := p.LeaderEpoch
			if resp.Version < 5 {
				epoch = -1
			}
			add(t.Topic, p.Partition, p.Offset, epoch, p.Metadata, p.ErrorCode)
		}
	}
	code = errcode.Code(resp.ErrorCode)
	for _, g := range resp.Groups {
		code = errcode.Code(g.ErrorCode)
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				add(t.Topic, p.Partition, p.Offset, p.LeaderEpoch, p.Metadata, p.ErrorCode)
			}
		}
	}
	return list, code
}

func (g *Group) onOffsetFetch(c *Client, from *peer, id uint64, resp *kmsg.OffsetFetchResponse) {
	if g.positions.inFlight != id {
		return
	}
	list, code := Committed(resp)
	switch {
	case movedCoordinator(code):
		c.forgetCoordinator(GroupCoordinator, g.cfg.ID)
		g.positions.backOff(c, id)
		return
	case Retriable(code):
		g.positions.backOff(c, id)
		return
	case code != errcode.None:
		g.positions.backOff(c, id)
		g.failed = g.error("OffsetFetch", from, code)
		return
	}
	retry := false
	for i := range list {
		if p := g.consumer.find(list[i].Topic, list[i].Partition); p != nil && p.needsCommittedOffset() {
			retry = g.position(c, p, from, &list[i]) || retry
		}
	}
	if retry {
		g.positions.backOff(c, id)
		return
	}
	g.positions = positionLookup{}
}

// position seeks to the committed offset of a partition. It returns true if the lookup must be retried.
func (g *Group) position(c *Client, p *inPartition, from *peer, entry *CommittedOffset) (again bool) {
	cause := g.error("OffsetFetch", from, entry.Code)
	switch {
	case Retriable(entry.Code), entry.Code == unstableOffsetCommit: // a transaction is about to change it
		p.because(cause)
		return true
	case entry.Code != errcode.None:
		cause.Topic, cause.Partition = p.topic, p.partition
		g.consumer.fail(p, cause)
	case entry.Offset >= 0:
		g.consumer.seek(p, c.now, At(entry.Offset))
		p.epoch, p.readEpoch = entry.LeaderEpoch, entry.LeaderEpoch
		p.inGroup.saved = entry.Offset
	case g.consumer.cfg.Reset == ResetNone:
		g.consumer.fail(p, &Error{Op: "OffsetFetch " + g.cfg.ID, Topic: p.topic, Partition: p.partition,
			Cause: ErrNoCommittedOffset, Hint: "seek to a valid offset, or set auto.offset.reset"})
	default:
		g.consumer.seek(p, c.now, Default())
	}
	return false
}
