package oracle

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/core/stream"
)

// checkProposals verifies that each replica that a leader proposes for the ISR has had all committed records, also in
// topics without fsync. If the replica has lost data since, the controller detects that from its broker epoch.
func (r *Replicas) checkProposals(n *replicaNode, s *Step) {
	for i := range s.Effects.Calls {
		req, ok := s.Effects.Calls[i].Body.(*kmsg.AlterPartitionRequest)
		if !ok || req == n.proposal || len(req.Topics) == 0 {
			continue // A retry was checked when it was first sent. A request without topics proposes no ISR.
		}
		n.proposal = req
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				id := stream.ID{Topic: t.TopicID, Partition: p.Partition}
				n.proposedIn[id] = p.PartitionEpoch
				if now := PartitionIn(s.image(), id); now != nil && p.PartitionEpoch < now.PartitionEpoch {
					// The partition changed while the request waited for a controller, so it will be rejected.
					continue
				}
				for _, m := range p.NewEpochISR {
					r.checkProposed(n, s, id, r.node(record.NodeID(m.BrokerID)))
				}
			}
		}
	}
}

func (r *Replicas) checkProposed(leader *replicaNode, s *Step, id stream.ID, member *replicaNode) {
	p := r.part(id)
	now, here := s.Core.Look(id)
	if _, isr := leaderEpoch(s.image(), id); p == nil || !here || slices.Contains(isr, member.ID) ||
		now.HighWatermark <= max(now.LogStart, member.restartedAt[id]) {
		return
	}
	batches := leader.log(id).batches
	i := slices.IndexFunc(batches, func(b Batch) bool { return b.Next == now.HighWatermark })
	if i >= 0 && !member.everAppended[appendedBatch{id, batches[i]}] {
		r.fail("joins", "%s: leader %s asked to add %s to the ISR, although that replica never had the committed "+
			"batch at offset %d",
			p.name, leader.Name, member.Name, batches[i].Base)
	}
}

// appendedBatch is a batch that a node has appended to a log at some point.
type appendedBatch struct {
	id stream.ID
	Batch
}
