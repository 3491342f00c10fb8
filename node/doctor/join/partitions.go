package join

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/node/doctor"
)

// internalTopics compares the keys that say how many partitions internal topics are made with. A broker
// of Apache Kafka takes the number of a topic that is there when it starts, and else its own key's: where
// others make the topic with another number, it looks for groups in the wrong places until it restarts.
func (r *Running) internalTopics(n *Node) (out []doctor.Finding) {
	if !n.Config.Broker {
		return nil
	}
	for _, c := range config.Coordinators {
		name, key, here := c.Topic, c.PartitionsKey, c.Size(n.Config).Partitions
		has, said := len(r.topic(name)), name+" has"
		if has == 0 {
			var by int32
			has, by = r.made(key, int32(n.Config.NodeID), int(here))
			said = fmt.Sprintf("broker %d would create the topic %s with", by, name)
		}
		if has != int(here) {
			out = append(out, wrong("coordinators", fmt.Sprintf("odradek serve … --set %s=%d", key, has),
				"%s %s, but %s is %d on this node; if brokers disagree, clients keep receiving NOT_COORDINATOR", said,
				count(has, "partition"), key, here))
		}
	}
	if len(out) == 0 {
		keys := strings.Join(partitionKeys(), ", ")
		out = append(out, well("coordinators", "%s match the cluster", keys))
	}
	return out
}

// partitionKeys returns the config keys that set the partition counts of the internal topics.
func partitionKeys() (keys []string) {
	for _, c := range config.Coordinators {
		keys = append(keys, c.PartitionsKey)
	}
	return keys
}

// made is how many partitions a topic that is not there would get from another broker, where one would
// give it another number than this node.
func (r *Running) made(key string, self int32, here int) (partitions int, by int32) {
	for i := range r.Brokers {
		b := &r.Brokers[i]
		if n, err := strconv.Atoi(b.Settings[key]); err == nil && b.ID != self && n != here {
			return n, b.ID
		}
	}
	return here, self
}

// moving tells of reassignments that are under way.
func (r *Running) moving() []doctor.Finding {
	if len(r.Moving) == 0 {
		return []doctor.Finding{well("moves", "no partition reassignment is in progress")}
	}
	return []doctor.Finding{wrong("moves", r.tool("kafka-reassign-partitions",
		"--list    # wait until the list is empty"),
		"%s being reassigned (%s); wait for the reassignments to finish before an Odradek controller takes over",
		are(len(r.Moving), "partition"), some(r.Moving))}
}

// stopped is this node where it has ended already: what lacks it alone waits for nothing but its start.
func (r *Running) stopped(n *Node) (id int32, ok bool) {
	if n.Config == nil {
		return 0, false
	}
	id = int32(n.Config.NodeID)
	b := r.broker(id)
	return id, b != nil && b.Fenced
}

// inSync tells of partitions that cannot do without another replica now, and of those that only this
// node has.
func (r *Running) inSync(n *Node) (out []doctor.Finding) {
	var lacking, only []string
	self, stopped := r.stopped(n)
	for _, p := range r.Partitions {
		name := fmt.Sprintf("%s-%d", p.Topic, p.Number)
		if slices.ContainsFunc(p.Replicas, func(id int32) bool {
			return !(stopped && id == self) && (p.Leader < 0 || !slices.Contains(p.InSync, id))
		}) {
			lacking = append(lacking, name)
		}
		if n.Config != nil && !stopped && slices.Equal(p.Replicas, []int32{int32(n.Config.NodeID)}) && len(r.Brokers) > 1 {
			only = append(only, name)
		}
	}
	wait := "odradek cluster health --wait --timeout 10m --bootstrap " + r.Address
	if len(lacking) > 0 {
		out = append(out, wrong("replicas", wait,
			"%s offline or under-replicated (%s); wait until the cluster is healthy",
			are(len(lacking), "partition"), some(lacking)))
	}
	for _, v := range r.Voters {
		if v.BehindMs > behindMost && !(stopped && v.ID == self) {
			out = append(out, wrong("replicas", wait,
				"controller %d has not replicated the metadata log for %d s; wait until it has caught up", v.ID,
				v.BehindMs/1000))
		}
	}
	if len(out) == 0 {
		whose := "every replica"
		if stopped {
			whose = "every replica of the other nodes"
		}
		out = append(out, well("replicas", "the cluster has %s, and %s is in sync", count(len(r.Partitions),
			"partition"), whose))
	}
	if len(only) > 0 {
		out = append(out, well("replicas",
			"%s stored only on this node (%s) and will be offline while the node is stopped",
			are(len(only), "partition"), some(only)))
	}
	return out
}
