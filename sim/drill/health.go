package drill

import (
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// This file determines which nodes and partitions must be available during the drill.

func (d *Drill) config() *config.Node { return d.w.Nodes[0].Cfg }

func (d *Drill) node(id record.NodeID) *cluster.Node { return d.w.Nodes[id-1] }

// availableNodes returns the nodes that the outage does not affect.
func (d *Drill) availableNodes() []*cluster.Node {
	return slices.DeleteFunc(slices.Clone(d.w.Nodes), d.outage.affects)
}

// brokers returns the brokers that the outage does not affect.
func (d *Drill) brokers() []*cluster.Node {
	return slices.DeleteFunc(d.availableNodes(), func(n *cluster.Node) bool { return !d.w.Opt.Nodes[n.ID].Broker })
}

func (d *Drill) anyBroker() *cluster.Node { return scenario.Pick(&d.rng, d.brokers()...) }

func (d *Drill) replicationFactor() int { return min(3, len(d.brokers())) }

// leader returns the route to the leader of a partition.
func (d *Drill) leader(topic string, partition int32) route {
	return func() *cluster.Node {
		if t, ok := d.image().Topic(topic); ok && t.Partitions[partition].Leader != record.NoNode {
			return d.node(t.Partitions[partition].Leader)
		}
		return nil
	}
}

// coordinator returns the route to the coordinator of a group or transactional ID. It returns nil if the cluster lacks
// the internal topic, or if the outage leaves the partition with too few replicas.
func (d *Drill) coordinator(internal, key string) route {
	t, ok := d.image().Topic(internal)
	if !ok {
		return nil
	}
	partition := coordinator.PartitionFor(key, int32(len(t.Partitions)))
	if !d.writable(t, partition) {
		return nil
	}
	return d.leader(internal, partition)
}

// writable reports whether a partition has min.insync.replicas replicas apart from the node of the outage.
func (d *Drill) writable(t *image.Topic, partition int32) bool {
	p := t.Partitions[partition]
	replicas, needed := p.Replicas, cluster.MinInsync(d.image(), t.Name, p)
	available := len(replicas)
	if d.outage.node != nil && slices.Contains(replicas, d.outage.node.Self()) {
		available--
	}
	return available >= min(needed, len(replicas))
}

// awaitEndOfDemotion waits while a broker is demoted. The oracle demotion limits this wait.
func (d *Drill) awaitEndOfDemotion() {
	d.await(never, func() bool { return d.w.DemotedAt == 0 || d.w.Now > d.w.DemotedAt+second })
}

// awaitHealthy waits until all nodes and replicas are in service. It reports false if the run has ended with corruption
// that no replica can repair, or with a broker that an operator has cordoned.
func (d *Drill) awaitHealthy() bool {
	d.awaitEndOfDemotion()
	if !d.await(d.w.Now+10*second, func() bool { return d.describeUnhealthy() == "" }) {
		d.note("skipped: %s", d.describeUnhealthy())
		return false
	}
	for b := range d.image().Brokers() {
		if len(b.CordonedLogDirs) > 0 {
			d.note("skipped: broker %d is cordoned", b.ID)
			return false
		}
	}
	return true
}

// describeUnhealthy describes a node or replica that should be in service and is not, or returns "".
func (d *Drill) describeUnhealthy() string {
	if why := d.describeLagging(); why != "" {
		return why
	}
	for _, n := range d.brokers() {
		if b, ok := d.image().Broker(n.Self()); !ok || b.Fenced || b.Incarnation != n.P.Incarnation {
			return n.Name + " is not an active broker"
		}
	}
	for t := range d.image().Topics() {
		for i, p := range t.Partitions {
			for _, id := range p.Replicas {
				if !d.outage.affects(d.node(id)) && !slices.Contains(p.Isr, id) {
					return fmt.Sprintf("%s is not in the ISR of %s-%d", d.node(id).Name, t.Name, i)
				}
			}
			if len(p.Isr) > 0 && !d.outage.affects(d.node(p.Isr[0])) &&
				d.w.LeaderIn(cluster.PlaceOf(t, int32(i))) == nil {
				return fmt.Sprintf("no broker leads %s-%d", t.Name, i)
			}
		}
	}
	return ""
}

// describeLagging describes a node that does not serve the newest metadata, or returns "".
func (d *Drill) describeLagging() string {
	for _, n := range d.availableNodes() {
		if !n.Serving() || n.P.Ends() || n.P.View.Image == nil {
			return n.Name + " does not serve requests"
		}
		if have, want := n.P.View.Image.Offset(), d.image().Offset(); have < want {
			return fmt.Sprintf("%s has the metadata up to offset %d of %d", n.Name, have, want)
		}
	}
	return ""
}

// awaitMetadata waits until all nodes have the metadata that the controller has committed.
func (d *Drill) awaitMetadata() {
	if d.stableAt == never {
		d.awaitStable()
	}
	// With a short metadata retention, a node may have to retry because the leader has just deleted a snapshot.
	d.requireWithin(latencyBound+d.slack()+2*Time(d.config().Quorum.RetryMs)*millisecond, d.describeLagging)
}

// followerDelay is how long a follower may take to start fetching a partition that has a new leader.
func (d *Drill) followerDelay() Time {
	if d.w.Alone() {
		return latencyBound
	}
	r := &d.config().Replication
	return (Time(r.WaitMs)+Time(r.BackoffMs))*millisecond + latencyBound
}

// leadersChanged allows errors and delays until the followers have found their new leaders.
func (d *Drill) leadersChanged() {
	d.awaitMetadata()
	d.stableAt = max(d.stableAt, d.w.Now+d.followerDelay())
}
