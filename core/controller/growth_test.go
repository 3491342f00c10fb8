package controller

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
)

func clusterWithTopics(t *testing.T, topics int) *world {
	w := newWorld(t, true)
	w.up(1, 2, 3)
	for i := range topics {
		w.topic(fmt.Sprint("topic-", i), on(1, 2, 3))
	}
	return w
}

func TestElectionParsesEqualConfigsOnce(t *testing.T) {
	w := clusterWithTopics(t, 100)
	w.topic("topic-50-strict", on(1, 2, 3), set("min.insync.replicas", "3"))
	e := w.s.newElection(w.img)
	for topic := range w.img.Topics() {
		if got, strict := e.configs(topic).MinInsync, topic.Name == "topic-50-strict"; (got == 3) != strict {
			t.Errorf("%s has min.insync.replicas=%d", topic.Name, got)
		}
	}
	oneParse := testing.AllocsPerRun(1, func() { config.StoredTopic(e.node, nil) })
	all := testing.AllocsPerRun(1, func() {
		for topic := range w.img.Topics() {
			e.configs(topic)
		}
	})
	if all > 20+10*oneParse {
		t.Errorf("the configs of 101 topics took %v allocations, and one parse takes %v", all, oneParse)
	}
}

// Listing more than 16 topics allocates a sorted copy, so the allocation count reveals whether a heartbeat scans the
// topics.
func TestHeartbeatsDoNotScanPartitions(t *testing.T) {
	leave := func(r *kmsg.BrokerHeartbeatRequest) { r.WantShutdown = true }
	allocations := func(topics int) float64 {
		w := clusterWithTopics(t, topics)
		w.heartbeat(1, leave) // broker 3 never reads the new leaders
		return testing.AllocsPerRun(20, func() {
			if w.heartbeat(2, nil); w.heartbeat(1, leave).ShouldShutdown {
				t.Fatal("broker 1 may stop before broker 3 has read the new leaders")
			}
		})
	}
	if few, many := allocations(1), allocations(100); many > few {
		t.Errorf("two heartbeats take %v allocations with 1 topic, and %v with 100", few, many)
	}
}
