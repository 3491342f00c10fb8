package fetcher

import (
	"slices"
	"testing"

	"odradek/core/config"
	"odradek/core/stream"
)

// Removing n queued partitions costs one pass over the queue, not n passes.
func TestRemovalsRewriteTheQueueOnce(t *testing.T) {
	const queued = 500
	n := newNode()
	at := func(i int32) Position { return Position{ID: stream.ID{Partition: i}, InSync: true} }
	for i := range int32(queued) {
		n.Add(Key{Leader: 1}, at(i))
	}
	f := n.fetchers[Key{Leader: 1}]
	rewrites := 0
	for i := range int32(queued - 1) {
		before := len(f.changed)
		if n.Remove(at(i).ID); len(f.changed) != before {
			rewrites++
		}
	}
	if rewrites > 0 {
		t.Errorf("%d removals rewrote the queue", rewrites)
	}

	n.Add(Key{Leader: 1}, at(3)) // the partition is added again twice
	n.Remove(at(3).ID)
	n.Add(Key{Leader: 1}, at(3))
	req := n.Fetch(f, &Broker{Config: &config.Replication{}}, func(id stream.ID) Position { return at(id.Partition) })
	var named []int32
	for _, p := range req.Topics[0].Partitions {
		named = append(named, p.Partition)
	}
	if want := []int32{3, queued - 1}; !slices.Equal(named, want) || len(f.changed) > 0 {
		t.Errorf("the fetch names %v and leaves %d queued, want %v and 0", named, len(f.changed), want)
	}
}
