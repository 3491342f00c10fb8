package oracle

import (
	"odradek/core/api"
	"odradek/core/contract"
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

// checkFetchResponse checks the time of a Fetch response to a client. The reference model checks its contents.
func (a *Responses) checkFetchResponse(c *Conn, m *Conditions, r *contract.Reply, extents [][]byte) {
	q, at := c.fetch.request, c.fetch.at
	if q == nil || c.fetch.correlation != r.Correlation {
		return
	}
	a.checkFetchTime(c, m)
	c.fetch.request = nil
	empty := len(extents) == 0
	switch waited := m.Now - at; {
	case empty && q.MaxWaitMs > 0 && waited >= clock.Time(q.MaxWaitMs)*clock.Millisecond:
		a.reach(mark.ParkedExpired)
	case !empty && waited > 300*clock.Millisecond:
		a.reach(mark.ParkedWoken)
	}
	for i := range r.Fetch.Partitions {
		p := &r.Fetch.Partitions[i]
		if len(p.Extents) > 1 {
			a.reach(mark.ManyExtents)
		}
		if len(p.Extents) > 0 && !m.leads(p.Topic, p.Partition) {
			a.reach(mark.FollowerRead)
		}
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
		if q.Isolation == api.ReadCommitted {
			end = min(end, a.Stable(id))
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
