package drill

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/sim/scenario"
)

// checkRackFetch verifies that a leader sends a consumer to an in-sync follower in its rack, if and only if it is
// configured to.
func checkRackFetch(d *Drill) {
	partition, rack := d.anyPartition(), scenario.Pick(&d.rng, d.brokers()...).Cfg.Rack
	if rack == "" {
		return
	}
	d.produce(&d.writer, d.mainTopic, partition) // the leader now knows the position of each in-sync follower
	to := d.leader(d.mainTopic.name, partition)
	req := fetchRequest(d.mainTopic.name, partition, len(d.mainTopic.values[partition])-1)
	req.Version, req.Rack = 11, rack
	preferred := call[*kmsg.FetchResponse](d, to, req).Topics[0].Partitions[0].PreferredReadReplica
	t, _ := d.image().Topic(d.mainTopic.name)
	near := slices.DeleteFunc(slices.Clone(t.Partitions[partition].Isr),
		func(id record.NodeID) bool { return d.node(id).Cfg.Rack != rack })
	if leader := to().Cfg; !leader.Replication.NearestReplica || leader.Rack == rack || len(near) == 0 {
		near = []record.NodeID{record.NoNode}
	}
	if !slices.Contains(near, record.NodeID(preferred)) {
		d.fail("content", "the preferred read replica for rack %s is %d, expected one of %v", rack, preferred, near)
	}
}
