package proto

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// positionLookup asks where a group stands in partitions that the member has just got.
type positionLookup struct {
	asked    uint64 // 0: none
	since    int64
	failures int
}

func (l *positionLookup) again(c *Client, id uint64) {
	if l.asked == id {
		l.asked = 0
		l.failures++
		l.since = c.now + c.backoff(c.cfg.RetryBackoff, c.cfg.RetryBackoffMax, l.failures)
	}
}

// lookUpPositions asks for committed offsets. While the application hears of new partitions it may
// still seek, which makes asking needless.
func (g *Group) lookUpPositions(c *Client) {
	if g.positions.asked != 0 || c.now < g.positions.since || len(g.events) > 0 && g.events[0].telling {
		return
	}
	var of []TopicPartition
	for _, p := range g.k.list {
		if p.uncommitted() && p.failed == nil {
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
	g.last++
	if !c.ask(at, CommittedRequest(g.cfg.ID, of, true), commitVersion, tag{ownGroup, g.last}, c.cfg.RequestTimeout) {
		g.fail(c, c.unsupported(at, "OffsetFetch "+g.cfg.ID, 9, commitVersion))
		return
	}
	g.positions.asked = g.last
}

// CommittedRequest asks where a group stands; of nil: in all partitions. With stable an offset that
// a transaction is about to change is refused for the time being.
func CommittedRequest(group string, of []TopicPartition, stable bool) *kmsg.OffsetFetchRequest {
	req := kmsg.NewPtrOffsetFetchRequest()
	req.Group, req.RequireStable = group, stable
	one := kmsg.NewOffsetFetchRequestGroup()
	one.Group = group
	of = slices.Clone(of)
	slices.SortFunc(of, comparePartitions)
	for _, t := range byTopic(of) {
		old := kmsg.NewOffsetFetchRequestTopic()
		old.Topic, old.Partitions = t.Topic, t.Partitions
		req.Topics = append(req.Topics, old)
		named := kmsg.NewOffsetFetchRequestGroupTopic()
		named.Topic, named.Partitions = t.Topic, t.Partitions
		one.Topics = append(one.Topics, named)
	}
	req.Groups = append(req.Groups, one)
	return req
}

// CommittedOffset is what an OffsetFetch said of a partition.
type CommittedOffset struct {
	GroupOffset // Offset is NoOffset where nothing is committed
	Code        errcode.Code
}

// Committed reads the answer to a CommittedRequest in any version.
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

func (g *Group) positioned(c *Client, from *peer, id uint64, resp *kmsg.OffsetFetchResponse) {
	if g.positions.asked != id {
		return
	}
	list, code := Committed(resp)
	switch {
	case movedCoordinator(code):
		c.forgetCoordinator(GroupCoordinator, g.cfg.ID)
		g.positions.again(c, id)
		return
	case Retriable(code):
		g.positions.again(c, id)
		return
	case code != errcode.None:
		g.positions.again(c, id)
		g.failed = g.error("OffsetFetch", from, code)
		return
	}
	passing := false
	for i := range list {
		if p := g.k.find(list[i].Topic, list[i].Partition); p != nil && p.uncommitted() {
			passing = g.position(c, p, from, &list[i]) || passing
		}
	}
	if passing {
		g.positions.again(c, id)
		return
	}
	g.positions = positionLookup{}
}

// position puts the consumer where the group stands in a partition. It returns true if that is to
// be asked for again.
func (g *Group) position(c *Client, p *inPartition, from *peer, told *CommittedOffset) (again bool) {
	why := g.error("OffsetFetch", from, told.Code)
	switch {
	case Retriable(told.Code), told.Code == unstableOffsetCommit: // a transaction is about to change it
		p.because(why)
		return true
	case told.Code != errcode.None:
		why.Topic, why.Partition = p.topic, p.partition
		g.k.fail(p, why)
	case told.Offset >= 0:
		g.k.seek(p, c.now, At(told.Offset))
		p.epoch, p.readEpoch = told.LeaderEpoch, told.LeaderEpoch
		p.inGroup.saved = told.Offset
	case g.k.cfg.Reset == ResetNone:
		g.k.fail(p, &Error{Op: "OffsetFetch " + g.cfg.ID, Topic: p.topic, Partition: p.partition,
			Cause: ErrNoCommittedOffset, Hint: "seek to a valid offset, or set auto.offset.reset"})
	default:
		g.k.seek(p, c.now, Default())
	}
	return false
}
