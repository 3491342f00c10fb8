package drill

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/requests"
)

const maxMessageBytes = 500

// minInsync is the setting with which a partition tolerates the loss of one replica.
func minInsync(replicas int) int { return max(1, replicas-1) }

// createTopic lets the controller place the replicas.
func (d *Drill) createTopic(partitions int32, replicas int, configs ...string) *topic {
	t := &topic{name: d.newName(), values: make([][]string, partitions), start: map[int32]int{}}
	configs = append(configs, "retention.ms", "-1", "retention.bytes", "-1", "flush.messages", "1",
		"max.message.bytes", fmt.Sprint(maxMessageBytes), "min.insync.replicas", fmt.Sprint(minInsync(replicas)))
	d.do(step{to: d.anyBroker, req: requests.CreateTopic(t.name, partitions, replicas, timeoutMs, configs...)})
	d.leadersChanged()
	created, _ := d.image().Topic(t.name)
	for _, p := range created.Partitions {
		// As in Kafka, the controller spreads replicas over racks even if a rack has only fenced brokers.
		if len(p.Isr) < replicas && d.w.Opt.Moves.Racks == 0 {
			d.fail("no-cause", "a new partition has the replicas %v and the ISR %v, although %d brokers are healthy",
				p.Replicas, p.Isr, len(d.brokers()))
		}
	}
	return t
}

func (d *Drill) deleteTopic(t *topic) {
	d.changeMetadata(&kmsg.DeleteTopicsRequest{TimeoutMillis: timeoutMs, TopicNames: []string{t.name}})
	d.expectError("a deleted topic", errcode.UnknownTopicOrPartition, d.anyBroker, fetchRequest(t.name, 0, 0))
}

// alterTopic sets a topic config, and reads it back from any broker. The reference model checks the value.
func (d *Drill) alterTopic(topic, key, value string) {
	d.changeMetadata(requests.AlterTopic(topic, key, value))
	d.do(step{to: d.anyBroker, req: &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ConfigNames: []string{key}}}}})
}

// alterDuringFailure verifies that an administrative request completes although a node fails while it is in flight.
func (d *Drill) alterDuringFailure() {
	d.failSoon()
	d.alterTopic(d.mainTopic.name, "segment.jitter.ms", "7")
}

func reassignRequest(topic string, replicas []int32) *kmsg.AlterPartitionAssignmentsRequest {
	return requests.Reassign(topic, 0, replicas, 60_000)
}

// checkReassignment moves a partition to another healthy broker. If a broker is unavailable, it first starts a
// reassignment to that broker, which cannot finish, and cancels it.
func checkReassignment(d *Drill) {
	t, p := d.createTopic(1, 1), d.newProducer()
	d.produce(&p, t, 0)
	source, target := d.leader(t.name, 0)(), d.anyBroker()
	if out := d.outage.node; out != nil && d.w.Opt.Nodes[out.ID].Broker {
		d.reassign(t, out)
		d.do(step{to: d.anyBroker, req: kmsg.NewPtrListPartitionReassignmentsRequest()})
		d.reassign(t)
		d.leadersChanged()
		d.produce(&p, t, 0)
	}
	d.reassign(t, target)
	d.requireWithin(responseBound+4*d.followerDelay(), func() string {
		moved, _ := d.image().Topic(t.name)
		if !slices.Equal(moved.Partitions[0].Replicas, []record.NodeID{target.Self()}) {
			return fmt.Sprintf("the reassignment from %s to %s has not finished", source.Name, target.Name)
		}
		return ""
	})
	d.leadersChanged()
	d.do(step{to: d.anyBroker, req: kmsg.NewPtrListPartitionReassignmentsRequest()})
	d.produce(&p, t, 0)
	d.readAll(t, 0)
	d.deleteTopic(t)
}

// reassign starts a reassignment of partition 0, or cancels one if there is no target.
func (d *Drill) reassign(t *topic, target ...*cluster.Node) {
	var replicas []int32
	for _, n := range target {
		replicas = append(replicas, int32(n.Self()))
	}
	d.do(step{to: d.anyBroker, req: reassignRequest(t.name, replicas)})
}

// electPreferred gives every partition its preferred leader, so that the controller has no reason to move one later.
func (d *Drill) electPreferred() {
	d.stableAt = max(d.stableAt, d.w.Now+responseBound) // the run or the outage has only just ended
	d.do(step{to: fixed(d.anyBroker()), req: &kmsg.ElectLeadersRequest{TimeoutMillis: timeoutMs}})
	d.leadersChanged()
}
