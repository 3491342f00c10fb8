package replicarules

import (
	"slices"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/clock"
)

// leaderState is what a leader has learned from its followers.
type leaderState struct {
	epochAt  clock.Time // when the process published the current leader epoch
	leadsAt  clock.Time // a time at which it had applied that epoch, or 0
	progress []*progress
	joining  joining
}

// progress is what one process of a follower has reported in one leader epoch. A fetch that arrives while the leader
// applies new metadata may or may not count, so the fields are bounds.
type progress struct {
	node        record.NodeID
	brokerEpoch int64
	epoch       record.Epoch

	highest  record.Offset   // the leader may count this much
	latest   record.Offset   // the leader must count this much, or NoOffset
	session  contract.ConnID // the connection whose fetch session has highest as its position, or 0
	replaced bool            // a later process has fetched since, and may have lost records

	fetchedAt  clock.Time
	leaderEnd  record.Offset // at that time
	caughtUpAt clock.Time    // at the earliest
	behindAt   clock.Time    // since when the log has been longer than highest
}

func (r *replica) beginEpoch(epoch record.Epoch, now clock.Time) {
	oldest := min(epoch, r.views[0].LeaderEpoch)
	r.epochAt, r.leadsAt = now, 0
	r.progress = slices.DeleteFunc(r.progress, func(p *progress) bool { return p.epoch < oldest })
}

func (r *replica) progressOf(node record.NodeID, brokerEpoch int64, epoch record.Epoch) *progress {
	for _, p := range r.progress {
		if p.node == node && p.brokerEpoch == brokerEpoch && p.epoch == epoch {
			return p
		}
	}
	p := &progress{node: node, brokerEpoch: brokerEpoch, epoch: epoch, highest: record.NoOffset,
		latest: record.NoOffset}
	r.progress = append(r.progress, p)
	return p
}

// reached reports whether a leader may believe that a follower has all records below an offset.
func (r *replica) reached(node record.NodeID, epoch record.Epoch, offset record.Offset) bool {
	return slices.ContainsFunc(r.progress, func(p *progress) bool {
		return p.node == node && p.epoch == epoch && !p.replaced && p.highest >= offset
	})
}

// leadsSteadily reports whether a replica has led in an epoch throughout the step, with an intact log.
func (c *Checker) leadsSteadily(r *replica, epoch record.Epoch) bool {
	return c.wasIdle && r.was.Leading && r.is.Leading && !r.was.Damaged && len(r.views) == 1 &&
		r.view().LeaderEpoch == epoch
}

// diverges reports whether a follower has records of its last epoch that this log lacks.
func (r *replica) diverges(p *api.FetchPartition) bool {
	return p.LastFetchedEpoch >= 0 && p.LastFetchedEpoch < p.CurrentEpoch &&
		p.Offset > max(r.was.Start, r.epochs.end(p.LastFetchedEpoch, r.was.End))
}

// trackPositions records the positions in a fetch that has just arrived.
func (c *Checker) trackPositions(req *contract.Request) {
	f := req.Fetch
	if f.ReplicaID < 0 {
		return
	}
	b, registered := c.image.Broker(f.ReplicaID)
	c.trackSession(req, registered && b.Epoch == f.ReplicaEpoch)
	for i := range f.Partitions {
		asked := &f.Partitions[i]
		r := c.replica(c.partitionID(asked.Topic, asked.TopicID, asked.Partition))
		steady := c.leadsSteadily(r, asked.CurrentEpoch)
		if steady && r.diverges(asked) {
			continue
		}
		counts := steady && registered && b.Ours() && c.step.Effects.Publish == nil &&
			slices.Contains(r.view().Replicas, b.ID) && c.accepts(req, asked)
		p := r.progressOf(f.ReplicaID, f.ReplicaEpoch, asked.CurrentEpoch)
		previous := *p
		if p.session == req.Conn || asked.Offset > p.highest {
			p.session = 0
		}
		for _, other := range r.progress {
			if other.node == p.node {
				other.latest = record.NoOffset
				other.replaced = other.replaced || counts && other.epoch == p.epoch && other.brokerEpoch < p.brokerEpoch
			}
		}
		p.highest, p.replaced, p.fetchedAt, p.leaderEnd = max(p.highest, asked.Offset), false, c.now, r.is.End
		if !counts || b.Epoch != f.ReplicaEpoch {
			continue
		}
		p.latest = asked.Offset
		if p.session == 0 && p.latest == p.highest {
			p.session = req.Conn
		}
		if asked.Offset >= r.is.End {
			p.caughtUpAt = c.now
		} else if previous.latest != record.NoOffset && asked.Offset >= previous.leaderEnd {
			p.caughtUpAt = max(p.caughtUpAt, previous.fetchedAt)
		}
	}
}

// trackSession restores the positions that an incremental fetch leaves unchanged (KIP-227). They replace a lower one
// that has arrived late on another connection.
func (c *Checker) trackSession(req *contract.Request, registered bool) {
	f, fx := req.Fetch, c.step.Effects
	idles := len(f.Partitions) == 0 && len(fx.Replies) == 0 && len(fx.Jobs) == 0 && fx.Publish == nil
	for _, r := range c.replicas {
		for _, p := range r.progress {
			switch {
			case p.session != req.Conn:
			case f.SessionEpoch <= api.InitialSessionEpoch || len(f.Forgotten) > 0 || !registered || p.replaced:
				p.session = 0
			case idles && p.highest == r.is.End && c.leadsSteadily(r, p.epoch) && p.latest != record.NoOffset:
				p.latest = p.highest
			}
		}
	}
}

// accepts reports whether the leader has certainly accepted a position: it has responded without an error, or waits for
// records. If it reads from its disk, the result is not known yet.
func (c *Checker) accepts(req *contract.Request, asked *api.FetchPartition) bool {
	for i := range c.step.Effects.Replies {
		if reply := &c.step.Effects.Replies[i]; reply.Conn == req.Conn && reply.Fetch != nil {
			return slices.ContainsFunc(reply.Fetch.Partitions, func(got api.FetchResult) bool {
				return isResultOf(asked, &got) && got.Err == errcode.None && !got.Diverges
			})
		}
	}
	return len(c.step.Effects.Jobs) == 0
}

func isResultOf(asked *api.FetchPartition, got *api.FetchResult) bool {
	return asked.Partition == got.Partition && asked.TopicID == got.TopicID &&
		(!got.TopicID.IsZero() || asked.Topic == got.Topic)
}

// trackLag notes that a follower at the end of the log is caught up until the log grows.
func (c *Checker) trackLag(r *replica) {
	for _, p := range r.progress {
		if r.is.Syncs != r.was.Syncs { // earlier positions did not promise an fsync
			p.latest, p.session = record.NoOffset, 0
		}
		if p.latest >= r.was.End && r.is.End > r.was.End {
			p.caughtUpAt = c.now
		}
		if p.highest >= r.was.End {
			p.behindAt = c.now
		}
	}
}

// checkServed checks a response to a fetch.
func (c *Checker) checkServed(req *api.FetchRequest, resp *api.FetchResponse) {
	if req.ReplicaID >= 0 && c.step.Event.Kind == contract.EvLocated {
		c.allowRecount(req)
	}
	for i := range resp.Partitions {
		got := &resp.Partitions[i]
		r := c.byID[c.partitionID(got.Topic, got.TopicID, got.Partition)]
		if r == nil || got.Err != errcode.None {
			continue
		}
		if req.ReplicaID < 0 {
			c.checkConsumerResult(r, req, got)
			continue
		}
		for j := range req.Partitions {
			if asked := &req.Partitions[j]; isResultOf(asked, got) && asked.CurrentEpoch >= 0 {
				c.require(r, gaining(leader), r.ledBy(c.node.ID, asked.CurrentEpoch),
					"it serves only the followers that are in its leader epoch")
				c.require(r, gaining(leader), got.Diverges || !c.leadsSteadily(r, asked.CurrentEpoch) ||
					!r.diverges(asked), "it tells a follower that their logs diverge")
			}
		}
	}
}

// allowRecount allows a leader to count a fetch when it has read the records, even if later fetches have arrived.
func (c *Checker) allowRecount(req *api.FetchRequest) {
	for _, r := range c.replicas {
		for _, p := range r.progress {
			if p.node == req.ReplicaID {
				p.latest, p.fetchedAt = record.NoOffset, c.now
				p.replaced = p.replaced && p.brokerEpoch != req.ReplicaEpoch
			}
		}
	}
}

// checkConsumerResult checks from which replica a consumer reads. The reference model checks the other fields.
func (c *Checker) checkConsumerResult(r *replica, req *api.FetchRequest, got *api.FetchResult) {
	c.require(r, losing(readReplica), len(got.Extents) == 0 || slices.ContainsFunc(r.views,
		func(p *image.Partition) bool { return slices.Contains(p.Isr, c.node.ID) }),
		"it serves consumers only while it is in the ISR")
	if !got.Redirects {
		return
	}
	offset := record.NoOffset
	for i := range req.Partitions {
		if p := &req.Partitions[i]; isResultOf(p, got) && (offset < 0 || p.Offset < offset) {
			offset = max(p.Offset, 0)
		}
	}
	c.require(r, gaining(readReplica), slices.ContainsFunc(r.views, func(p *image.Partition) bool {
		return got.Preferred == p.Leader ||
			slices.Contains(p.Isr, got.Preferred) && r.reached(got.Preferred, p.LeaderEpoch, offset)
	}), "a consumer is sent to the leader, or to a member of the ISR that has reached the fetch offset")
}
