package proto

import (
	"cmp"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// commitVersion is the highest version of OffsetCommit and OffsetFetch that identifies topics by name.
const commitVersion = 9

// GroupOffset is a group's position in a partition.
type GroupOffset struct {
	TopicPartition
	Offset      record.Offset // the next offset to read
	LeaderEpoch record.Epoch  // the epoch of the preceding record, or NoEpoch
	Metadata    string
}

// groupCommit is an offset commit in progress.
type groupCommit struct {
	id         uint64
	auto       bool          // an automatic commit, which produces no Completion
	pending    []GroupOffset // offsets that have neither succeeded nor failed
	errs       []error
	until      int64
	retryAt    int64 // the earliest time of the next attempt
	failures   int
	sent       uint64 // the ID of the request in flight, or 0
	generation int32  // the generation in that request
	lastErr    *Error // the last retriable error
}

func (m *groupCommit) has(tp TopicPartition) bool {
	return slices.ContainsFunc(m.pending, func(o GroupOffset) bool { return o.TopicPartition == tp })
}

// Commit starts to commit offsets. The Completion with the returned ID reports the outcome.
func (g *Group) Commit(c *Client, now int64, offsets []GroupOffset, timeout int64) uint64 {
	c.now = max(c.now, now)
	ops := c.parts[ownOperation].(*operations)
	ops.last++
	m := &groupCommit{id: ops.last, pending: slices.Clone(offsets), until: c.now + timeout}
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

// CancelCommit ends a commit without a Completion, and returns the reason why it had not finished. A request in flight
// may still take effect.
func (g *Group) CancelCommit(c *Client, id uint64) *Error {
	m := g.findCommit(id)
	if m == nil {
		return nil
	}
	cause := g.commitTimeoutError(c, m)
	g.commits = slices.DeleteFunc(g.commits, func(o *groupCommit) bool { return o == m })
	return cause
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

// Read returns the positions after the records that the application has received. With processed, it counts only the
// records received before the current poll.
func (g *Group) Read(of []TopicPartition, processed bool) (out []GroupOffset) {
	for _, tp := range of {
		p := g.consumer.find(tp.Topic, tp.Partition)
		if p == nil {
			continue
		}
		o := GroupOffset{TopicPartition: tp, Offset: p.position, LeaderEpoch: p.readEpoch}
		if processed {
			o.Offset, o.LeaderEpoch = p.inGroup.processed, p.inGroup.processedEpoch
		}
		if o.Offset >= 0 {
			out = append(out, o)
		}
	}
	return out
}

// commitProcessed starts an automatic commit of the positions that have changed since the last one. It returns the
// commit's ID, or 0 if there is nothing to commit.
func (g *Group) commitProcessed(c *Client, of []TopicPartition) uint64 {
	if g.cfg.AutoCommit < 0 || g.generation < 0 {
		return 0
	}
	changed := slices.DeleteFunc(g.Read(of, true), func(o GroupOffset) bool {
		return g.consumer.find(o.Topic, o.Partition).inGroup.saved == o.Offset
	})
	if len(changed) == 0 {
		return 0
	}
	ops := c.parts[ownOperation].(*operations)
	ops.last++
	g.commits = append(g.commits, &groupCommit{id: ops.last, auto: true, pending: changed,
		until: c.now + c.cfg.RequestTimeout})
	return ops.last
}

func (g *Group) autoCommit(c *Client) {
	if g.cfg.AutoCommit < 0 || g.phase != groupStable || c.now < g.commitAt {
		return
	}
	g.commitAt = c.now + g.cfg.AutoCommit
	if !slices.ContainsFunc(g.commits, func(m *groupCommit) bool { return m.auto }) {
		g.commitProcessed(c, g.owned)
	}
}

// sendCommits sends the commits that are ready. Commits for the same partition are serialized, so that the retry of an
// older one cannot overwrite a newer one.
func (g *Group) sendCommits(c *Client) {
	for _, m := range slices.Clone(g.commits) {
		if m.sent != 0 && c.now < m.until {
			continue
		}
		m.failLostPartitions(g)
		switch {
		case len(m.pending) == 0:
			g.endCommit(c, m, nil)
		case c.now >= m.until:
			g.endCommit(c, m, g.commitTimeoutError(c, m))
		case c.now >= m.retryAt && !g.blockedByOlder(m):
			g.sendCommit(c, m)
		}
	}
}

// blockedByOlder reports whether an older commit for one of the same partitions is unfinished.
func (g *Group) blockedByOlder(m *groupCommit) bool {
	for _, older := range g.commits {
		if older == m {
			return false
		}
		if slices.ContainsFunc(m.pending, func(o GroupOffset) bool { return older.has(o.TopicPartition) }) {
			return true
		}
	}
	return false
}

// failLostPartitions fails the offsets of partitions that the member no longer owns.
func (m *groupCommit) failLostPartitions(g *Group) {
	m.pending = slices.DeleteFunc(m.pending, func(o GroupOffset) bool {
		if slices.Contains(g.owned, o.TopicPartition) {
			return false
		}
		m.errs = append(m.errs, &Error{Op: g.commitOp(), Topic: o.Topic, Partition: o.Partition,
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
	req := CommitRequest(g.cfg.ID, m.pending)
	req.Generation, req.MemberID, req.InstanceID = g.generation, g.member, g.instance()
	g.lastID++
	if !c.ask(at, req, commitVersion, tag{ownGroup, g.lastID}, min(c.cfg.RequestTimeout, m.until-c.now)+second) {
		g.endCommit(c, m, c.unsupported(at, g.commitOp(), 8, commitVersion))
		return
	}
	m.sent, m.generation = g.lastID, g.generation
}

// CommitRequest builds an OffsetCommit request for a client that is not a group member.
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

// commitTimeoutError returns the error of a commit that has timed out.
func (g *Group) commitTimeoutError(c *Client, m *groupCommit) *Error {
	if m.lastErr != nil {
		return m.lastErr.asTimeout("")
	}
	e := &Error{Op: g.commitOp(), Partition: -1, Cause: ErrTimeout}
	if len(m.pending) > 0 {
		e.Topic, e.Partition = m.pending[0].Topic, m.pending[0].Partition
	}
	k := c.coordinator(GroupCoordinator, g.cfg.ID)
	if k.broker < 0 && k.lastErr != nil {
		return k.lastErr.asTimeout("")
	}
	e.Broker = c.CoordinatorAddress(GroupCoordinator, g.cfg.ID)
	return e
}

func (g *Group) endCommit(c *Client, m *groupCommit, err *Error) {
	g.commits = slices.DeleteFunc(g.commits, func(o *groupCommit) bool { return o == m })
	if err != nil {
		m.errs = append(m.errs, err)
	}
	if !m.auto {
		c.fx.Done = append(c.fx.Done, Completion{ID: m.id, Err: errors.Join(m.errs...)})
	}
}

func (g *Group) commitForRequest(id uint64) *groupCommit {
	for _, m := range g.commits {
		if m.sent == id {
			m.sent = 0
			return m
		}
	}
	return nil
}

// retryCommit handles a commit request with an unknown outcome by sending it again.
func (g *Group) retryCommit(c *Client, id uint64, cause *Error) {
	if m := g.commitForRequest(id); m != nil {
		m.backOff(c, cause)
	}
}

func (m *groupCommit) backOff(c *Client, cause *Error) {
	m.failures++
	m.lastErr = cause
	m.retryAt = c.now + c.backoff(c.cfg.RetryBackoff, c.cfg.RetryBackoffMax, m.failures)
}

func (g *Group) committed(c *Client, from *peer, id uint64, resp *kmsg.OffsetCommitResponse) {
	m := g.commitForRequest(id)
	if m == nil {
		return
	}
	var again *Error
	for i := range resp.Topics {
		for _, entry := range resp.Topics[i].Partitions {
			tp := TopicPartition{resp.Topics[i].Topic, entry.Partition}
			at := slices.IndexFunc(m.pending, func(o GroupOffset) bool { return o.TopicPartition == tp })
			if at < 0 {
				continue
			}
			cause := g.error("OffsetCommit", from, errcode.Code(entry.ErrorCode))
			cause.Topic, cause.Partition = tp.Topic, tp.Partition
			switch {
			case cause.Code == errcode.None:
				if p := g.consumer.find(tp.Topic, tp.Partition); p != nil {
					p.inGroup.saved = m.pending[at].Offset
				}
			// Do not retry, because that would block a rebalance.
			case m.auto && cause.Code == errcode.UnknownTopicOrPartition:
				m.errs = append(m.errs, cause)
			case g.shouldRetry(m, cause.Code):
				again = cause
				continue
			default:
				if membershipLost(cause.Code) {
					cause.Cause = ErrLostPartitions
				}
				m.errs = append(m.errs, cause)
			}
			m.pending = slices.Delete(m.pending, at, at+1)
		}
	}
	g.onCommitted(c, m, again)
}

// shouldRetry reports whether a rejected commit should be sent again. A rejection for an older generation does not
// apply to the current one.
func (g *Group) shouldRetry(m *groupCommit, code errcode.Code) bool {
	// With KIP-848, the member may not have received its latest epoch yet.
	return Retriable(code) || code == rebalanceInProgress || g.superseded(m) && membershipLost(code) ||
		g.cfg.NextGen && code == staleMemberEpoch
}

// superseded reports whether a commit belongs to an older generation, or to one that a running rebalance may have
// ended. The JoinGroup or SyncGroup response then determines whether the client is still a member.
func (g *Group) superseded(m *groupCommit) bool {
	return m.generation != g.generation || g.phase != groupStable
}

// onCommitted updates the member's state from the per-partition results of a commit.
func (g *Group) onCommitted(c *Client, m *groupCommit, again *Error) {
	if again != nil {
		if movedCoordinator(again.Code) {
			c.forgetCoordinator(GroupCoordinator, g.cfg.ID)
		}
		m.backOff(c, again)
	}
	for _, err := range m.errs {
		if e := err.(*Error); membershipLost(e.Code) && !g.superseded(m) && g.generation >= 0 {
			member := *e
			member.Topic, member.Partition, member.Cause = "", -1, nil
			g.onError(c, &member)
		}
	}
	if len(m.pending) == 0 {
		g.endCommit(c, m, nil)
	}
}

// membershipLost reports whether an error code means that the coordinator does not recognize the member.
func membershipLost(code errcode.Code) bool {
	return code == illegalGeneration || code == unknownMemberID || code == fencedInstanceID || code == staleMemberEpoch
}
