package fetcher

import (
	"testing"

	"odradek/core/config"
	"odradek/core/record"
	"odradek/core/stream"
)

// The second fetcher in the queue gets its turn, whatever happens to the first.
func TestThrottleQueueAlwaysAdvances(t *testing.T) {
	catchUp := func(n *node, bytes int64) {
		for _, f := range n.Due() {
			n.CatchUp(f, &Broker{Config: &config.Replication{}}, n.position,
				Throttle{Holds: func(stream.ID) bool { return true }, Bytes: bytes})
		}
	}
	for name, scenario := range map[string]func(n *node, f *Fetcher, id stream.ID, timer uint64){
		"it fetches": func(n *node, _ *Fetcher, _ stream.ID, timer uint64) {
			n.TimerDue(timer, n.position)
			catchUp(n, 100)
		},
		"its partition goes": func(n *node, _ *Fetcher, id stream.ID, timer uint64) {
			n.Remove(id)
			n.TimerDue(timer, n.position)
			n.Due()
		},
		"its partition is in sync": func(n *node, _ *Fetcher, id stream.ID, timer uint64) {
			n.positions[id] = Position{ID: id, InSync: true}
			n.TimerDue(timer, n.position)
			catchUp(n, 0)
		},
		"it waits for the disk": func(n *node, _ *Fetcher, id stream.ID, timer uint64) {
			n.Count(Position{ID: id, Pending: true})
			n.TimerDue(timer, n.position)
		},
		"its leader has no address": func(n *node, f *Fetcher, _ stream.ID, timer uint64) {
			n.TimerDue(timer, n.position)
			n.DelayAll(f)
		},
	} {
		n := newNode()
		var ids [2]stream.ID
		for i := range ids {
			ids[i] = stream.ID{Topic: record.UUID{1}, Partition: int32(i)}
			n.positions[ids[i]] = Position{ID: ids[i], Adding: true}
			n.add(int32(i), record.NodeID(i+2))
		}
		due := n.Due()
		timer := n.Hold(due[0])
		n.Hold(due[1])
		if n.Hold(due[0]); n.Before(due[0]) != 0 || n.Before(due[1]) != 1 {
			t.Fatalf("the queue is %v", n.throttleQueue)
		}
		if scenario(n, due[0], ids[0], timer); n.Before(due[1]) != 0 || n.Before(due[0]) != 1 {
			t.Errorf("%s: the fetcher is still first in the queue", name)
		}
	}
}
