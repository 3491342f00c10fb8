package safety

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// servedBy fetches offset 0 from the leader as a consumer in the given rack, and follows one redirect to a preferred
// read replica. It returns the ID of the broker that returned records, or 0.
func (c *cluster) servedBy(leader int, topic, rack string) int {
	metadata := kmsg.NewPtrMetadataRequest()
	metadata.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	resp, err := c.nodes[leader].request(metadata)
	if err != nil {
		return 0
	}
	known := resp.(*kmsg.MetadataResponse)
	req, p := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	req.Rack, p.PartitionMaxBytes = rack, 1<<20
	req.Topics = []kmsg.FetchRequestTopic{{Topic: topic, TopicID: known.Topics[0].TopicID,
		Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	to := leader
	for range 2 {
		resp, err := c.nodes[to].request(req)
		if err != nil {
			return 0
		}
		got := resp.(*kmsg.FetchResponse).Topics[0].Partitions[0]
		if len(got.RecordBatches) > 0 {
			return to
		}
		listed := func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == got.PreferredReadReplica }
		if to = int(got.PreferredReadReplica); !slices.ContainsFunc(known.Brokers, listed) {
			return 0
		}
	}
	return 0
}

// TestRackConsumerIsServed checks that the leader redirects a consumer to a follower only if that follower can serve
// the consumer's fetches.
func TestRackConsumerIsServed(t *testing.T) {
	t.Parallel()
	c, _ := newLinkedCluster(t, layout{controllers: []int{9}, brokers: []int{1, 2, 3},
		settings: []string{"broker.session.timeout.ms=4000"}})
	for _, id := range c.brokers {
		c.nodes[id].set(fmt.Sprint("broker.rack=r", id))
	}
	c.nodes[1].set("replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector")
	c.nodes[3].set("listeners=NODES://"+c.nodes[3].Clients, "advertised.listeners=NODES://"+c.nodes[3].Clients)
	c.start(c.ids()...)
	c.awaitReady(c.ids()...)
	c.brokers = []int{1, 2} // broker 3 has no client listener
	c.createTopic("orders", 1, 2, 3)
	c.produce("orders", "a")
	expect := func(what, rack string, broker int) {
		t.Helper()
		eventually(t, what, func() bool { return c.servedBy(1, "orders", rack) == broker })
	}
	expect("the leader serves a rack whose follower lacks the listener", "r3", 1)
	expect("a follower without a selector serves its rack", "r2", 2)
	c.kill(9)
	expect("the leader serves all racks while no controller runs", "r2", 1)
}
