package join

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/node/doctor"
)

// checkInternalTopics compares the partition counts that are configured for the internal topics. An Apache Kafka broker
// uses a topic's actual count if the topic exists at startup, and otherwise its own setting. If another broker then
// creates the topic with a different count, it looks for groups in the wrong partitions until it restarts.
func (r *Running) checkInternalTopics(n *Node) (out []doctor.Finding) {
	if !n.Config.Broker {
		return nil
	}
	for _, c := range config.Coordinators {
		name, key, localCount := c.Topic, c.PartitionsKey, c.Size(n.Config).Partitions
		clusterCount, subject := len(r.partitionsOf(name)), name+" has"
		if clusterCount == 0 {
			var brokerID int32
			clusterCount, brokerID = r.conflictingCount(key, int32(n.Config.NodeID), int(localCount))
			subject = fmt.Sprintf("broker %d would create the topic %s with", brokerID, name)
		}
		if clusterCount != int(localCount) {
			out = append(out, failed("coordinators", fmt.Sprintf("odradek serve … --set %s=%d", key, clusterCount),
				"%s %s, but %s is %d on this node; if brokers disagree, clients keep receiving NOT_COORDINATOR",
				subject,
				count(clusterCount, "partition"), key, localCount))
		}
	}
	if len(out) == 0 {
		keys := strings.Join(partitionKeys(), ", ")
		out = append(out, passed("coordinators", "%s match the cluster", keys))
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

// conflictingCount returns the partition count with which another broker would create a missing internal topic, and
// that broker's ID. If all brokers agree with this node, it returns this node's count.
func (r *Running) conflictingCount(key string, self int32, localCount int) (partitions int, brokerID int32) {
	for i := range r.Brokers {
		b := &r.Brokers[i]
		if n, err := strconv.Atoi(b.Settings[key]); err == nil && b.ID != self && n != localCount {
			return n, b.ID
		}
	}
	return localCount, self
}

// checkReassignments reports reassignments in progress.
func (r *Running) checkReassignments() []doctor.Finding {
	if len(r.Moving) == 0 {
		return []doctor.Finding{passed("moves", "no partition reassignment is in progress")}
	}
	return []doctor.Finding{failed("moves", r.kafkaToolCommand("kafka-reassign-partitions",
		"--list    # wait until the list is empty"),
		"%s being reassigned (%s); wait for the reassignments to finish before an Odradek controller takes over",
		countWithVerb(len(r.Moving), "partition"), abbreviate(r.Moving))}
}

// isStopped returns this node's ID, and reports whether its broker is already stopped (fenced). A partition that is
// missing only this node's replica recovers when the node starts.
func (r *Running) isStopped(n *Node) (id int32, ok bool) {
	if n.Config == nil {
		return 0, false
	}
	id = int32(n.Config.NodeID)
	b := r.broker(id)
	return id, b != nil && b.Fenced
}

// checkReplicas reports partitions that are offline or under-replicated, controllers that lag behind the quorum leader,
// and partitions that are stored only on this node.
func (r *Running) checkReplicas(n *Node) (out []doctor.Finding) {
	var unhealthy, onlyOnThisNode []string
	self, stopped := r.isStopped(n)
	for _, p := range r.Partitions {
		name := fmt.Sprintf("%s-%d", p.Topic, p.Number)
		if slices.ContainsFunc(p.Replicas, func(id int32) bool {
			return !(stopped && id == self) && (p.Leader < 0 || !slices.Contains(p.InSync, id))
		}) {
			unhealthy = append(unhealthy, name)
		}
		if n.Config != nil && !stopped && slices.Equal(p.Replicas, []int32{int32(n.Config.NodeID)}) && len(r.Brokers) > 1 {
			onlyOnThisNode = append(onlyOnThisNode, name)
		}
	}
	wait := "odradek cluster health --wait --timeout 10m --bootstrap " + r.Address
	if len(unhealthy) > 0 {
		out = append(out, failed("replicas", wait,
			"%s offline or under-replicated (%s); wait until the cluster is healthy",
			countWithVerb(len(unhealthy), "partition"), abbreviate(unhealthy)))
	}
	for _, v := range r.Voters {
		if v.BehindMs > maxVoterLagMs && !(stopped && v.ID == self) {
			out = append(out, failed("replicas", wait,
				"controller %d has not replicated the metadata log for %d s; wait until it has caught up", v.ID,
				v.BehindMs/1000))
		}
	}
	if len(out) == 0 {
		whose := "every replica"
		if stopped {
			whose = "every replica of the other nodes"
		}
		out = append(out, passed("replicas", "the cluster has %s, and %s is in sync", count(len(r.Partitions),
			"partition"), whose))
	}
	if len(onlyOnThisNode) > 0 {
		out = append(out, passed("replicas",
			"%s stored only on this node (%s) and will be offline while the node is stopped",
			countWithVerb(len(onlyOnThisNode), "partition"), abbreviate(onlyOnThisNode)))
	}
	return out
}
