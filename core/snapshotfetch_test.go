package core

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/quorum"
	"odradek/core/contract"
)

// A follower sends no Fetch while it receives a snapshot, so each snapshot chunk must postpone its election timeout.
func TestSnapshotPiecesKeepTheLeader(t *testing.T) {
	v := newVoters(t, 1)
	v.run(5000)
	n := v.nodes[(v.leader(-1)+1)%3]
	c, q := n.core, n.core.metadata.Quorum
	n.fx.Reset()
	c.Effects = &n.fx
	c.metadata.QuorumStep(func(_ *quorum.Quorum, _ int64, f *quorum.Facts) { f.Empty = &quorum.SnapshotID{End: 99} })
	const pieces = 20
	for piece := range int64(pieces) {
		if q.Role() != quorum.Follower || len(n.fx.Calls) == 0 {
			t.Fatalf("before piece %d, the node is a %v with %d calls", piece, q.Role(), len(n.fx.Calls))
		}
		response := contract.Event{Kind: contract.EvAnswered, Call: n.fx.Calls[len(n.fx.Calls)-1].ID,
			Answer: &kmsg.FetchSnapshotResponse{Topics: []kmsg.FetchSnapshotResponseTopic{{
				Partitions: []kmsg.FetchSnapshotResponseTopicPartition{
					{Size: pieces + 1, Position: piece, Bytes: []byte{0}}}}}}}
		v.now += 300_000_000
		c.metadata.QuorumStep(func(q *quorum.Quorum, _ int64, f *quorum.Facts) { q.Timeout(int64(v.now), f) })
		n.fx.Reset()
		c.Step(contract.Now{Mono: v.now}, &response, &n.fx)
		c.Effects = &n.fx
	}
}
