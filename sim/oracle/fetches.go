package oracle

import (
	"slices"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/mark"
)

// FetchLate is how long a fetch may exceed its maximum wait time, if the node was not paused and its disk was not slow.
const FetchLate = 1200 * clock.Millisecond

// fetchRequest is a Fetch in flight.
type fetchRequest struct {
	correlation int32
	at          clock.Time
	request     *api.FetchRequest // nil if no fetch is in flight
}

// Fetching records a client's Fetch that the core is about to receive. Its duration is checked when the core responds
// or the connection closes.
func (a *Responses) Fetching(c *Conn, now clock.Time, r *contract.Request) {
	c.fetch = fetchRequest{r.Correlation, now, r.Fetch}
}

// FetchDue checks that the given Fetch is not overdue.
func (a *Responses) FetchDue(c *Conn, m *Conditions, correlation int32) {
	if c.fetch.correlation == correlation {
		a.checkFetchTime(c, m)
	}
}

// checkFetchTime verifies that the Fetch in flight is not overdue (oracle L4).
func (a *Responses) checkFetchTime(c *Conn, m *Conditions) {
	f := &c.fetch
	if f.request == nil || m.Stopping {
		return
	}
	due := f.at + clock.Time(f.request.MaxWaitMs)*clock.Millisecond
	if m.Now > due+FetchLate && max(m.Paused, m.Slow) < due {
		a.failStuck("L4", "%s: fetch request #%d should have received a response within its maximum wait time, but is "+
			"still waiting %s later",
			c.Name, f.correlation, m.Now-due)
	}
}

// checkFetchResponse checks a Fetch response to a client.
func (a *Responses) checkFetchResponse(c *Conn, m *Conditions, r *contract.Reply, extents [][]byte) {
	q, at := c.fetch.request, c.fetch.at
	if q == nil || c.fetch.correlation != r.Correlation {
		return
	}
	a.checkFetchHints(m, r.Fetch)
	a.checkFetchTime(c, m)
	a.checkSession(m, q, r.Fetch)
	c.fetch.request = nil
	empty := len(extents) == 0
	failed := slices.ContainsFunc(r.Fetch.Partitions, func(p api.FetchResult) bool { return p.Err != errcode.None })
	switch waited := m.Now - at; {
	case empty && q.MaxWaitMs > 0 && waited >= clock.Time(q.MaxWaitMs)*clock.Millisecond:
		a.reach(mark.ParkedExpired)
	case !empty && waited > 300*clock.Millisecond:
		a.reach(mark.ParkedWoken)
	}
	for i := range r.Fetch.Partitions {
		p := &r.Fetch.Partitions[i]
		t, ok := m.Image.Topic(p.Topic)
		if !ok {
			continue
		}
		id, bytes := stream.ID{Topic: t.ID, Partition: p.Partition}, extents[:len(p.Extents)]
		extents = extents[len(p.Extents):]
		if p.Err != errcode.None || !a.logs.served(id, p, bytes, at, m.Now) {
			continue
		}
		if len(bytes) > 0 && t.Partitions[p.Partition].Leader != a.logs.node.ID {
			a.reach(mark.FollowerRead)
		}
		// Such a response lists the partitions in request order and has no errors.
		if empty && !failed && q.SessionEpoch == api.FinalSessionEpoch && a.singleNode {
			a.logs.checkEmptyFetch(m.Core, id, q.Partitions[i].Offset)
		}
	}
}

// checkFetchHints checks the leader hints in a response.
func (a *Responses) checkFetchHints(m *Conditions, r *api.FetchResponse) {
	for i := range r.Partitions {
		p := &r.Partitions[i]
		if p.Err != errcode.NotLeaderOrFollower && p.Err != errcode.FencedLeaderEpoch {
			continue
		}
		topic := p.Topic
		if t, ok := m.Image.TopicByID(p.TopicID); topic == "" && ok {
			topic = t.Name
		}
		a.checkHint(m, topic, p.Partition, p.CurrentLeader, p.CurrentEpoch, r.Nodes)
	}
}

// CheckParked verifies that a Fetch for which data is available does not wait. The core must respond in the same step
// or start a disk read (oracle L4).
func (a *Responses) CheckParked(m *Conditions, s *Step) {
	q := s.Event.Request.Fetch
	if q == nil || m.Image == nil || m.Stopping || len(s.Effects.Jobs) > 0 ||
		q.SessionEpoch > api.InitialSessionEpoch || q.MinBytes > 1 {
		return
	}
	for i := range s.Effects.Replies {
		if r := &s.Effects.Replies[i]; r.Conn == s.Event.Request.Conn && r.Correlation == s.Event.Request.Correlation {
			return
		}
	}
	for i := range q.Partitions {
		p := &q.Partitions[i]
		id := stream.ID{Topic: p.TopicID, Partition: p.Partition}
		if t, ok := m.Image.Topic(p.Topic); !q.ByID && ok {
			id.Topic = t.ID
		}
		now, ok := s.Core.Look(id)
		end := min(now.HighWatermark, now.Written)
		if q.Isolation == api.ReadCommitted && a.txns != nil {
			end = a.txns.lastStableOffset(s.Node, id, end)
		} else if q.Isolation == api.ReadCommitted && a.Stable != nil {
			end = a.Stable(id, end)
		}
		if b, ok := m.Image.Broker(q.ReplicaID); ok && !b.Ours() ||
			q.ReplicaID >= 0 && configOf(m.Image, now.Topic, leaderThrottled) != "" {
			// A Kafka follower may wait for its leader to learn of an epoch, and any follower may be throttled.
			continue
		}
		if ok && now.Leading && !now.Failed && p.Offset >= now.LogStart && p.Offset < end {
			a.failStuck("L4", "%s-%d: a fetch at offset %d should have returned the records that are available below "+
				"offset %d, but is still waiting",
				now.Topic, p.Partition, p.Offset, end)
		}
	}
}

// sessionPart is a partition in a fetch session.
type sessionPart struct {
	session   int32
	topic     record.UUID
	name      string
	partition int32
}

// sessionOffsets holds the offsets of a partition that were last sent in a fetch session.
type sessionOffsets struct{ watermark, start record.Offset }

// checkSession verifies that an incremental fetch response includes only partitions that have changed (KIP-227).
func (a *Responses) checkSession(m *Conditions, q *api.FetchRequest, r *api.FetchResponse) {
	if r.Err != errcode.None || r.SessionID == 0 || m.Image == nil {
		return
	}
	for i := range q.Forgotten {
		f := &q.Forgotten[i]
		delete(a.sessions, sessionPart{q.SessionID, f.TopicID, f.Topic, f.Partition})
	}
	for i := range r.Partitions {
		p := &r.Partitions[i]
		key, now := sessionPart{r.SessionID, p.TopicID, p.Topic, p.Partition},
			sessionOffsets{p.HighWatermark, p.LogStart}
		if r.ByID {
			key.name = ""
		}
		was, known := a.sessions[key]
		changed := p.Err != errcode.None || len(p.Extents) > 0 || p.Diverges || p.Redirects || !known || was != now
		if q.SessionEpoch > api.InitialSessionEpoch && !changed {
			a.fail("session", "%s-%d: an incremental fetch response includes the partition although nothing "+
				"changed (no records, high watermark %d, log start offset %d)",
				p.Topic, p.Partition, now.watermark, now.start)
		}
		if a.sessions[key] = now; p.Err != errcode.None {
			delete(a.sessions, key)
		}
	}
}
