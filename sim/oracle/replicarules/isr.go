package replicarules

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// joining has the members of the proposals that a controller may still commit.
type joining struct {
	partitionEpoch int32
	members        []record.NodeID
	earlier        int // the number of members from before the latest proposal
}

// checkCommit checks a leader whose high watermark has risen.
func (c *Checker) checkCommit(r *replica) {
	why := "only a leader commits records"
	for _, p := range r.views {
		if p.Leader == c.node.ID && why != "" {
			why = r.obstacleToCommit(p)
		}
	}
	stored := c.image.TierPointer(r.id.Topic, r.id.Partition).End >= r.is.HighWatermark
	_, learned := c.results[r] // as a follower, earlier in this step
	c.require(r, gaining(inSync), why == "" || stored || learned, why)
}

// obstacleToCommit applies the rule of the maximal ISR, which includes the proposed members.
func (r *replica) obstacleToCommit(p *image.Partition) string {
	if len(p.Isr) < min(r.was.MinISR, r.is.MinISR, len(p.Replicas)-len(p.Adding)) {
		return "the high watermark rises only while the ISR has min.insync.replicas members"
	}
	for _, id := range p.Replicas {
		counts := slices.Contains(p.Isr, id) ||
			r.joining.partitionEpoch == p.PartitionEpoch && slices.Contains(r.joining.members, id)
		if counts && id != p.Leader && !r.reached(id, p.LeaderEpoch, r.is.HighWatermark) {
			return fmt.Sprintf("the high watermark waits until the latest process of replica %d, which is in the ISR "+
				"or proposed for it, has fetched that offset in this leader epoch", id)
		}
	}
	return ""
}

// checkProposals checks an AlterPartition request when it is first sent.
func (c *Checker) checkProposals(call contract.CallID, req *kmsg.AlterPartitionRequest) {
	if len(req.Topics) == 0 { // It proposes only bounds of deletion.
		return
	}
	c.proposing, c.repeated, c.proposal = call, req == c.proposal, req
	if c.repeated {
		return
	}
	for _, t := range req.Topics {
		for i := range t.Partitions {
			asked := &t.Partitions[i]
			r := c.replica(stream.ID{Topic: t.TopicID, Partition: asked.Partition})
			r.joining.earlier = len(r.joining.members)
			// A proposal may have waited for a controller while the partition changed. It is then rejected.
			if asked.PartitionEpoch == r.view().PartitionEpoch && r.is.Online {
				c.checkProposal(r, asked)
			}
		}
	}
}

func (c *Checker) checkProposal(r *replica, asked *kmsg.AlterPartitionRequestTopicPartition) {
	p := r.view()
	c.require(r, gaining(inSync), r.ledBy(c.node.ID, record.Epoch(asked.LeaderEpoch)), "only the leader proposes")
	if r.joining.partitionEpoch != p.PartitionEpoch {
		r.joining = joining{partitionEpoch: p.PartitionEpoch}
	}
	for _, m := range asked.NewEpochISR {
		id := record.NodeID(m.BrokerID)
		r.joining.members = append(r.joining.members, id)
		if !slices.Contains(p.Isr, id) {
			c.checkAddition(r, r.progressOf(id, m.BrokerEpoch, p.LeaderEpoch))
		}
	}
	for _, id := range p.Isr {
		if !slices.Contains(r.joining.members[r.joining.earlier:], id) {
			c.checkRemoval(r, id)
		}
	}
}

func (c *Checker) checkAddition(r *replica, f *progress) {
	p := r.view()
	needed := r.epochs.end(p.LeaderEpoch-1, r.is.End)
	if needed <= r.is.Start { // the start of the epoch may be deleted
		needed = 0
	}
	if c.connected {
		needed = max(needed, r.is.HighWatermark)
	}
	if f.highest < needed {
		c.fail(r, gaining(inSync), "replica %d with broker epoch %d has fetched offset %d in this leader epoch, but "+
			"needs %d for the high watermark and the start of the epoch", f.node, f.brokerEpoch, f.highest, needed)
	}
	b, ok := c.image.Broker(f.node)
	eligible := ok && b.Epoch == f.brokerEpoch && !f.replaced && !b.Fenced && !b.InControlledShutdown &&
		image.DirOnline(p.DirectoryOf(f.node), b.LogDirs)
	if c.connected && !eligible {
		c.fail(r, gaining(inSync), "replica %d is proposed only while it serves with broker epoch %d", f.node,
			f.brokerEpoch)
	}
}

func (c *Checker) checkRemoval(r *replica, id record.NodeID) {
	c.require(r, losing(inSync), id != c.node.ID, "the leader stays in the ISR")
	caughtUpAt := r.epochAt
	for _, f := range r.progress {
		if c.connected && f.node == id && f.epoch == r.view().LeaderEpoch {
			caughtUpAt = max(caughtUpAt, f.caughtUpAt)
			if f.latest >= r.is.End {
				caughtUpAt = c.now
			}
		}
	}
	wasDropped := r.droppedAt > 0 && caughtUpAt <= r.droppedAt && caughtUpAt < c.now
	if c.now-caughtUpAt < c.maxLag && !wasDropped {
		c.fail(r, losing(inSync), "replica %d may lag for %s, and was caught up %s ago", id, c.maxLag, c.now-caughtUpAt)
	}
}

// checkRemovalsDue requires that a leader proposes the removal of a member that lacks records and has stopped fetching.
// Kafka needs up to 1.5 times replica.lag.time.max.ms.
func (c *Checker) checkRemovalsDue(r *replica) {
	p := r.view()
	r.leadsAt = cmp.Or(r.leadsAt, c.now)
	pending := r.joining.partitionEpoch == p.PartitionEpoch && len(r.joining.members) > 0
	if !c.connected || c.proposing != 0 || c.now < c.proposedAt+reaction || pending || len(p.Unflushed) > 0 {
		return
	}
	for _, id := range p.Isr {
		since := r.leadsAt
		for _, f := range r.progress {
			if f.node == id {
				since = max(since, f.fetchedAt, f.behindAt)
			}
		}
		if id != p.Leader && c.now > since+2*c.maxLag+reaction && !r.reached(id, p.LeaderEpoch, r.is.End) {
			c.fail(r, losing(inSync), "the leader proposes to remove replica %d, which has lagged for %s", id,
				c.now-since)
		}
	}
}

// receiveDecision forgets the proposed members that no controller can commit any more.
func (c *Checker) receiveDecision(resp *kmsg.AlterPartitionResponse) {
	if c.repeated || c.step.Event.Call != c.proposing {
		return
	}
	for _, t := range c.proposal.Topics {
		for _, asked := range t.Partitions {
			id := stream.ID{Topic: t.TopicID, Partition: asked.Partition}
			if r := c.byID[id]; r != nil && !mayBeCommitted(resp, id, asked.PartitionEpoch) {
				r.joining.members = r.joining.members[:r.joining.earlier]
			}
		}
	}
}

func mayBeCommitted(resp *kmsg.AlterPartitionResponse, id stream.ID, partitionEpoch int32) bool {
	if code := errcode.Code(resp.ErrorCode); code != errcode.None {
		return code == errcode.NotController || code == errcode.RequestTimedOut
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if code := errcode.Code(p.ErrorCode); t.TopidID == id.Topic && p.Partition == id.Partition {
				return code == errcode.None && p.PartitionEpoch != partitionEpoch || code == errcode.NewLeaderElected ||
					code == errcode.InvalidUpdateVersion || code == errcode.FencedLeaderEpoch
			}
		}
	}
	return false
}
