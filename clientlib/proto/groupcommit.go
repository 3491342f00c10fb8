package proto

import (
	"cmp"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// commitVersion is the highest version of OffsetCommit and OffsetFetch in which topics have names.
const commitVersion = 9

// GroupOffset is where a group stands in a partition.
type GroupOffset struct {
	TopicPartition
	Offset      record.Offset // the next one to read
	LeaderEpoch record.Epoch  // of the record before it; NoEpoch: unknown
	Metadata    string
}

// groupCommit is offsets that are being committed.
type groupCommit struct {
	id         uint64
	auto       bool          // nobody waits for its end but the group itself
	left       []GroupOffset // neither committed nor refused
	refused    []error
	until      int64
	since      int64 // not before: the next try
	failures   int
	sent       uint64 // the request under way; 0: none
	generation int32  // of that request
	why        *Error // what was last said against it
}

func (m *groupCommit) has(tp TopicPartition) bool {
	return slices.ContainsFunc(m.left, func(o GroupOffset) bool { return o.TopicPartition == tp })
}

// Commit stores where the group stands. The Completion with the returned number tells how it went.
func (g *Group) Commit(c *Client, now int64, offsets []GroupOffset, timeout int64) uint64 {
	c.now = max(c.now, now)
	ops := c.parts[ownOperation].(*operations)
	ops.last++
	m := &groupCommit{id: ops.last, left: slices.Clone(offsets), until: c.now + timeout}
	if g.phase == groupClosed {
		c.fx.Done = append(c.fx.Done, Completion{ID: m.id, Err: g.closedError()})
		return m.id
	}
	if len(g.commits) >= c.cfg.Operations {
		c.fx.Done = append(c.fx.Done, Completion{ID: m.id,
			Err: &Error{Op: g.commitOp(), Partition: -1, Cause: errors.New("too many offset commits are in flight")}})
		return m.id
	}
	g.commits = append(g.commits, m)
	c.run(now)
	return m.id
}

// CancelCommit ends a commit without a Completion, and returns what stood in its way. What is under
// way may still be carried out.
func (g *Group) CancelCommit(c *Client, id uint64) *Error {
	m := g.findCommit(id)
	if m == nil {
		return nil
	}
	why := g.late(c, m)
	g.commits = slices.DeleteFunc(g.commits, func(o *groupCommit) bool { return o == m })
	return why
}

func (g *Group) commitOp() string { return "OffsetCommit " + g.cfg.ID }

func (g *Group) findCommit(id uint64) *groupCommit {
	for _, m := range g.commits {
		if m.id == id {
			return m
		}
	}
	return nil
}

// Read is where the group stands by what the application was given; with dealt, by what it was
// given before the present poll.
func (g *Group) Read(of []TopicPartition, dealt bool) (out []GroupOffset) {
	for _, tp := range of {
		p := g.k.find(tp.Topic, tp.Partition)
		if p == nil {
			continue
		}
		o := GroupOffset{TopicPartition: tp, Offset: p.position, LeaderEpoch: p.readEpoch}
		if dealt {
			o.Offset, o.LeaderEpoch = p.inGroup.dealt, p.inGroup.dealtEpoch
		}
		if o.Offset >= 0 {
			out = append(out, o)
		}
	}
	return out
}

// commitDealt begins an auto commit of what has changed since the last one, and returns its number;
// 0: there is nothing to commit.
func (g *Group) commitDealt(c *Client, of []TopicPartition) uint64 {
	if g.cfg.AutoCommit < 0 || g.generation < 0 {
		return 0
	}
	news := slices.DeleteFunc(g.Read(of, true), func(o GroupOffset) bool {
		return g.k.find(o.Topic, o.Partition).inGroup.saved == o.Offset
	})
	if len(news) == 0 {
		return 0
	}
	ops := c.parts[ownOperation].(*operations)
	ops.last++
	g.commits = append(g.commits, &groupCommit{id: ops.last, auto: true, left: news,
		until: c.now + c.cfg.RequestTimeout})
	return ops.last
}

func (g *Group) autoCommit(c *Client) {
	if g.cfg.AutoCommit < 0 || g.phase != groupStable || c.now < g.commitAt {
		return
	}
	g.commitAt = c.now + g.cfg.AutoCommit
	if !slices.ContainsFunc(g.commits, func(m *groupCommit) bool { return m.auto }) {
		g.commitDealt(c, g.owned)
	}
}

// sendCommits sends what can be sent. Commits of one partition go one after the other: tried again,
// an older one must not undo a newer one.
func (g *Group) sendCommits(c *Client) {
	for _, m := range slices.Clone(g.commits) {
		if m.sent != 0 && c.now < m.until {
			continue
		}
		m.refuseLost(g)
		switch {
		case len(m.left) == 0:
			g.endCommit(c, m, nil)
		case c.now >= m.until:
			g.endCommit(c, m, g.late(c, m))
		case c.now >= m.since && !g.behind(m):
			g.sendCommit(c, m)
		}
	}
}

// behind reports whether an older commit of one of the same partitions has not ended.
func (g *Group) behind(m *groupCommit) bool {
	for _, older := range g.commits {
		if older == m {
			return false
		}
		if slices.ContainsFunc(m.left, func(o GroupOffset) bool { return older.has(o.TopicPartition) }) {
			return true
		}
	}
	return false
}

// refuseLost gives up what is not the member's to commit.
func (m *groupCommit) refuseLost(g *Group) {
	m.left = slices.DeleteFunc(m.left, func(o GroupOffset) bool {
		if slices.Contains(g.owned, o.TopicPartition) {
			return false
		}
		m.refused = append(m.refused, &Error{Op: g.commitOp(), Topic: o.Topic, Partition: o.Partition,
			Cause: ErrLostPartitions})
		return true
	})
}

func (g *Group) sendCommit(c *Client, m *groupCommit) {
	at, err := g.peer(c, forAll)
	if err != nil {
		g.endCommit(c, m, err)
	}
	if at == nil {
		return
	}
	req := CommitRequest(g.cfg.ID, m.left)
	req.Generation, req.MemberID, req.InstanceID = g.generation, g.member, g.instance()
	g.last++
	if !c.ask(at, req, commitVersion, tag{ownGroup, g.last}, min(c.cfg.RequestTimeout, m.until-c.now)+second) {
		g.endCommit(c, m, c.unsupported(at, g.commitOp(), 8, commitVersion))
		return
	}
	m.sent, m.generation = g.last, g.generation
}

// CommitRequest is an OffsetCommit of somebody who is no member.
func CommitRequest(group string, offsets []GroupOffset) *kmsg.OffsetCommitRequest {
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Group = group
	sorted := slices.Clone(offsets)
	slices.SortStableFunc(sorted, func(a, b GroupOffset) int { return cmp.Compare(a.Topic, b.Topic) })
	for _, o := range sorted {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != o.Topic {
			t := kmsg.NewOffsetCommitRequestTopic()
			t.Topic = o.Topic
			req.Topics = append(req.Topics, t)
		}
		p := kmsg.NewOffsetCommitRequestTopicPartition()
		p.Partition, p.Offset, p.LeaderEpoch, p.Metadata = o.Partition, int64(o.Offset), int32(o.LeaderEpoch),
			&o.Metadata
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, p)
	}
	return req
}

// late is the error of a commit whose time is over.
func (g *Group) late(c *Client, m *groupCommit) *Error {
	if m.why != nil {
		return m.why.late("")
	}
	e := &Error{Op: g.commitOp(), Partition: -1, Cause: ErrTimeout}
	if len(m.left) > 0 {
		e.Topic, e.Partition = m.left[0].Topic, m.left[0].Partition
	}
	k := c.coordinator(GroupCoordinator, g.cfg.ID)
	if k.broker < 0 && k.why != nil {
		return k.why.late("")
	}
	e.Broker = c.CoordinatorAddress(GroupCoordinator, g.cfg.ID)
	return e
}

func (g *Group) endCommit(c *Client, m *groupCommit, err *Error) {
	g.commits = slices.DeleteFunc(g.commits, func(o *groupCommit) bool { return o == m })
	if err != nil {
		m.refused = append(m.refused, err)
	}
	if !m.auto {
		c.fx.Done = append(c.fx.Done, Completion{ID: m.id, Err: errors.Join(m.refused...)})
	}
}

func (g *Group) takeCommit(id uint64) *groupCommit {
	for _, m := range g.commits {
		if m.sent == id {
			m.sent = 0
			return m
		}
	}
	return nil
}

// uncommitted takes up that nobody knows whether offsets were committed: they are sent again.
func (g *Group) uncommitted(c *Client, id uint64, why *Error) {
	if m := g.takeCommit(id); m != nil {
		m.again(c, why)
	}
}

func (m *groupCommit) again(c *Client, why *Error) {
	m.failures++
	m.why = why
	m.since = c.now + c.backoff(c.cfg.RetryBackoff, c.cfg.RetryBackoffMax, m.failures)
}

func (g *Group) committed(c *Client, from *peer, id uint64, resp *kmsg.OffsetCommitResponse) {
	m := g.takeCommit(id)
	if m == nil {
		return
	}
	var again *Error
	for i := range resp.Topics {
		for _, told := range resp.Topics[i].Partitions {
			tp := TopicPartition{resp.Topics[i].Topic, told.Partition}
			at := slices.IndexFunc(m.left, func(o GroupOffset) bool { return o.TopicPartition == tp })
			if at < 0 {
				continue
			}
			why := g.error("OffsetCommit", from, errcode.Code(told.ErrorCode))
			why.Topic, why.Partition = tp.Topic, tp.Partition
			switch {
			case why.Code == errcode.None:
				if p := g.k.find(tp.Topic, tp.Partition); p != nil {
					p.inGroup.saved = m.left[at].Offset
				}
			case m.auto && why.Code == errcode.UnknownTopicOrPartition: // it must not hold a rebalance up
				m.refused = append(m.refused, why)
			case g.mayPass(m, why.Code):
				again = why
				continue
			default:
				if forgotten(why.Code) {
					why.Cause = ErrLostPartitions
				}
				m.refused = append(m.refused, why)
			}
			m.left = slices.Delete(m.left, at, at+1)
		}
	}
	g.onCommitted(c, m, again)
}

// mayPass reports whether a refused commit is to be sent again. A refusal of an older generation
// says nothing of the present one.
func (g *Group) mayPass(m *groupCommit, code errcode.Code) bool {
	// A member whose coordinator assigns may not have heard its last epoch yet.
	return Retriable(code) || code == rebalanceInProgress || g.superseded(m) && forgotten(code) || g.cfg.NextGen && code == staleMemberEpoch
}

// superseded reports whether a commit was of an older generation, or of one that a rebalance under way
// may have ended already: the answer to the Join or Sync says whether this is still a member.
func (g *Group) superseded(m *groupCommit) bool {
	return m.generation != g.generation || g.phase != groupStable
}

// onCommitted takes up what the answers to the partitions of a commit mean for the member.
func (g *Group) onCommitted(c *Client, m *groupCommit, again *Error) {
	if again != nil {
		if movedCoordinator(again.Code) {
			c.forgetCoordinator(GroupCoordinator, g.cfg.ID)
		}
		m.again(c, again)
	}
	for _, err := range m.refused {
		if e := err.(*Error); forgotten(e.Code) && !g.superseded(m) && g.generation >= 0 {
			member := *e
			member.Topic, member.Partition, member.Cause = "", -1, nil
			g.refused(c, &member)
		}
	}
	if len(m.left) == 0 {
		g.endCommit(c, m, nil)
	}
}

// forgotten reports whether a refusal means that the coordinator does not take us for a member.
func forgotten(code errcode.Code) bool {
	return code == illegalGeneration || code == unknownMemberID || code == fencedInstanceID || code == staleMemberEpoch
}
