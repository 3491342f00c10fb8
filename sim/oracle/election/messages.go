package election

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/oracle"
)

// leadership is a leader and its epoch.
type leadership struct {
	epoch  record.Epoch
	leader record.NodeID
}

// grant is a vote or a pre-vote that this node has received.
type grant struct {
	epoch record.Epoch
	from  record.NodeID
	pre   bool
}

// contact holds two times that bound the last contact with a node.
type contact struct {
	certain  clock.Time // the last successful fetch, or 0
	possible clock.Time // the last message that may count as a fetch, or 0
}

// sentCall is a request of this node that has no response yet.
type sentCall struct {
	contract.Call
	at     clock.Time
	madeAt clock.Time // earlier than at if the request may have waited for the quorum-state to become durable
}

// messages is what a process has learned from the quorum's requests and responses.
type messages struct {
	epochs     map[record.Epoch]bool
	leaders    map[leadership]bool
	ended      map[record.Epoch]clock.Time // when the leader of each epoch has sent EndQuorumEpoch
	successors int                         // the number of successors in the last EndQuorumEpoch
	grants     map[grant]bool
	contacts   map[record.NodeID]contact   // in the current role
	fetches    map[requestID]record.NodeID // the fetches that this leader holds, and their senders
	calls      map[contract.CallID]*sentCall
	holds      bool       // the quorum-state was not durable after the last step
	heldSince  clock.Time // the step that began to store it
}

func newMessages() messages {
	return messages{epochs: map[record.Epoch]bool{}, leaders: map[leadership]bool{}, grants: map[grant]bool{},
		ended: map[record.Epoch]clock.Time{}, contacts: map[record.NodeID]contact{},
		fetches: map[requestID]record.NodeID{}, calls: map[contract.CallID]*sentCall{}}
}

// forgetRole discards what counts only within one role. A pre-vote says nothing about a later loss of the leader.
func (c *Checker) forgetRole() {
	clear(c.contacts)
	clear(c.grants)
	clear(c.progress)
}

// leaderResigned reports whether the node has received EndQuorumEpoch in its current role.
func (c *Checker) leaderResigned() bool {
	at, ok := c.ended[c.was.Epoch]
	return ok && at >= c.since
}

func (c *Checker) learn(epoch, leader int32) {
	c.epochs[record.Epoch(epoch)] = true
	c.leaders[leadership{record.Epoch(epoch), record.NodeID(leader)}] = true
}

// checkFollows verifies that a node moves to a later epoch that a message names, and follows its leader if that is one
// of the voters.
func (c *Checker) checkFollows(namedEpoch, namedLeader int32) {
	epoch, id := record.Epoch(namedEpoch), record.NodeID(namedLeader)
	if epoch <= c.was.Epoch {
		return
	}
	if _, listed := c.voter(id); c.is.Epoch < epoch || listed && id != c.self && c.knowsVoters() && c.is.Leader != id {
		c.fail("has learned of leader %d in quorum epoch %d, but has leader %d in epoch %d", id, epoch, c.is.Leader,
			c.is.Epoch)
	}
}

func (c *Checker) touch(node record.NodeID, certain bool) {
	last := c.contacts[node]
	if last.possible = c.now; certain {
		last.certain = c.now
	}
	c.contacts[node] = last
}

// send remembers the quorum's requests of this step.
func (c *Checker) send() {
	if !c.holds {
		c.heldSince = c.now
	}
	c.holds = c.storing[contract.QuorumStateSlot] > 0
	madeAt := c.now
	if c.releasesMessages() {
		madeAt = c.heldSince
	}
	for _, call := range c.step.Effects.Calls {
		if call.Lane == contract.LaneQuorum {
			c.calls[call.ID] = &sentCall{call, c.now, madeAt}
		}
	}
}

// receive learns from the event of this step.
func (c *Checker) receive() {
	ev := c.step.Event
	switch call := c.calls[ev.Call]; {
	case ev.Kind == contract.EvRequest:
		c.receiveRequest(ev.Request)
	case ev.Kind == contract.EvReceiving && call != nil:
		c.touch(call.Node, false)
	case ev.Kind == contract.EvAnswered && call != nil:
		if delete(c.calls, ev.Call); ev.Answer != nil {
			c.receiveResponse(call, ev.Answer)
		}
	}
	for i := range c.step.Effects.Replies {
		id := requestID{c.step.Effects.Replies[i].Conn, c.step.Effects.Replies[i].Correlation}
		if from, ok := c.fetches[id]; ok {
			delete(c.fetches, id)
			c.touch(from, false)
		}
	}
}

func (c *Checker) receiveRequest(r *contract.Request) {
	if f := r.Fetch; f != nil && len(f.Partitions) == 1 && f.Partitions[0].TopicID == stream.MetadataTopic {
		c.epochs[f.Partitions[0].CurrentEpoch] = true
		if c.was.Role == leader {
			c.receiveFetch(r)
		}
	}
	switch req := r.Body.(type) { // a request without exactly one partition is invalid
	case *kmsg.VoteRequest:
		if len(req.Topics) == 1 && len(req.Topics[0].Partitions) == 1 {
			p := &req.Topics[0].Partitions[0]
			c.epochs[record.Epoch(p.CandidateEpoch)] = true
			c.ballots[requestID{r.Conn, r.Correlation}] = c.ballotOf(p)
		}
	case *kmsg.BeginQuorumEpochRequest:
		if len(req.Topics) == 1 && len(req.Topics[0].Partitions) == 1 {
			c.learn(req.Topics[0].Partitions[0].LeaderEpoch, req.Topics[0].Partitions[0].LeaderID)
		}
	case *kmsg.EndQuorumEpochRequest:
		if len(req.Topics) == 1 && len(req.Topics[0].Partitions) == 1 {
			p := &req.Topics[0].Partitions[0]
			c.learn(p.LeaderEpoch, p.LeaderID)
			c.ended[record.Epoch(p.LeaderEpoch)], c.successors = c.now, len(p.PreferredCandidates)
		}
	case *kmsg.FetchSnapshotRequest:
		c.touch(record.NodeID(req.ReplicaID), false)
	}
}

// receiveFetch records a follower's fetch. As in Kafka, a fetch that the leader holds counts again when it is answered.
// A node that fetches with another directory ID than its entry in the voter set is an observer (KIP-853).
func (c *Checker) receiveFetch(r *contract.Request) {
	from := r.Fetch.ReplicaID
	v, listed := c.voter(from)
	otherDisk := listed && !v.Is(oracle.Voter{ID: from, Directory: r.Fetch.Directory})
	c.touch(from, r.Fetch.Partitions[0].CurrentEpoch == c.was.Epoch && !otherDisk &&
		!c.quorum.ReplicaOf(from).Replaced)
	c.fetches[requestID{r.Conn, r.Correlation}] = from
}

func (c *Checker) receiveResponse(call *sentCall, answer kmsg.Response) {
	switch resp := answer.(type) {
	case *kmsg.VoteResponse:
		for _, t := range resp.Topics {
			asked, p := &call.Body.(*kmsg.VoteRequest).Topics[0].Partitions[0], &t.Partitions[0]
			if c.learn(p.LeaderEpoch, p.LeaderID); p.VoteGranted {
				c.grants[grant{record.Epoch(asked.CandidateEpoch), call.Node, asked.PreVote}] = true
			}
			c.checkFollows(p.LeaderEpoch, p.LeaderID)
		}
	case *kmsg.FetchResponse:
		for _, t := range resp.Topics {
			asked, p := &call.Body.(*kmsg.FetchRequest).Topics[0].Partitions[0], &t.Partitions[0]
			c.learn(p.CurrentLeader.LeaderEpoch, p.CurrentLeader.LeaderID)
			// A node may ignore a response if it has acted on another one since it made its request.
			current := record.Epoch(asked.CurrentLeaderEpoch) == c.was.Epoch &&
				record.Offset(asked.FetchOffset) == c.was.LogEnd &&
				call.madeAt >= max(c.contacts[call.Node].certain, c.fetchedAt)
			if current && !c.stopping && call.at > c.since && (c.was.Role == follower && call.Node == c.was.Leader ||
				c.was.Role == unattached && !c.replica().MayStand) {
				c.checkFollows(p.CurrentLeader.LeaderEpoch, p.CurrentLeader.LeaderID)
			}
			if p.ErrorCode == 0 {
				c.fetchedAt = c.now
				c.touch(call.Node, current && !c.stopping)
			}
		}
	case *kmsg.BeginQuorumEpochResponse:
		for _, t := range resp.Topics {
			if t.Partitions[0].UnknownTags.Len() > 0 { // the voter reports a slow transfer (design record 40)
				c.touch(call.Node, false)
			}
			c.learn(t.Partitions[0].LeaderEpoch, t.Partitions[0].LeaderID)
			c.checkFollows(t.Partitions[0].LeaderEpoch, t.Partitions[0].LeaderID)
		}
	case *kmsg.EndQuorumEpochResponse:
		for _, t := range resp.Topics {
			c.learn(t.Partitions[0].LeaderEpoch, t.Partitions[0].LeaderID)
		}
	case *kmsg.FetchSnapshotResponse:
		c.touch(call.Node, false)
		for _, t := range resp.Topics {
			c.learn(t.Partitions[0].CurrentLeader.LeaderEpoch, t.Partitions[0].CurrentLeader.LeaderID)
		}
	}
}
