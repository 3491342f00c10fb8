package oracle

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// checkFetchOffsets verifies the fetch offsets of replicas outside the ISR. Such a replica may report an offset that is
// not durable on its disk only below the committed end, because from there on the leader adds it to the ISR. The
// offsets of ISR members are checked when they are committed (oracle R5).
func (r *Replicas) checkFetchOffsets(n *replicaNode, s *Step) {
	for i := range s.Effects.Calls {
		call := &s.Effects.Calls[i]
		req, ok := call.Body.(*kmsg.FetchRequest)
		if !ok || call.Lane < contract.LaneFetch || req.ReplicaState.ID < 0 {
			continue
		}
		for _, t := range req.Topics {
			for _, asked := range t.Partitions {
				id := stream.ID{Topic: t.TopicID, Partition: asked.Partition}
				if _, isr := leaderEpoch(s.image(), id); !slices.Contains(isr, n.ID) {
					r.checkFetchOffset(n, id, record.Offset(asked.FetchOffset))
				}
			}
		}
	}
}

func (r *Replicas) checkFetchOffset(n *replicaNode, id stream.ID, offset record.Offset) {
	p, batches := r.part(id), n.log(id).batches
	if p == nil || !p.topic.Durable || offset < p.end() || len(batches) == 0 {
		return
	}
	if last := batches[len(batches)-1]; last.Next == offset && !r.isDurableOrExempt(n, id, p, last) {
		r.fail("copies", "%s: follower %s reported offset %d in a fetch, which can admit the follower to the ISR, "+
			"before it had synced the batch at offset %d to disk", p.name, n.Name, offset, last.Base)
	}
}
