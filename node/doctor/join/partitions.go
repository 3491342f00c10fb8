package join

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/node/doctor"
)

// internalTopics compares the partition counts that are configured for the internal topics. An Apache Kafka broker uses
// a topic's actual count if the topic exists at startup, and otherwise its own setting. If another broker then creates
// the topic with a different count, it looks for groups in the wrong partitions until it restarts.
func (r *Running) internalTopics(n *Node) (out []doctor.Finding) {
	if !n.Config.Broker {
		return nil
	}
	for _, c := range config.Coordinators {
		name, key, here := c.Topic, c.PartitionsKey, c.Size(n.Config).Partitions
		has, subject := len(r.topic(name)), name+" has"
		if has == 0 {
			var by int32
			has, by = r.conflictingCount(key, int32(n.Config.NodeID), int(here))
			subject = fmt.Sprintf("broker %d would create the topic %s with", by, name)
		}
		if has != int(here) {
			out = append(out, failed("coordinators", fmt.Sprintf("odradek serve … --set %s=%d", key, has),
				"%s %s, but %s is %d on this node; if brokers disagree, clients keep receiving NOT_COORDINATOR",
				subject,
				count(has, "partition"), key, here))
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
func (r *Running) conflictingCount(key string, self int32, here int) (partitions int, by int32) {
	for i := range r.Brokers {
		b := &r.Brokers[i]
		if n, err := strconv.Atoi(b.Settings[key]); err == nil && b.ID != self && n != here {
			return n, b.ID
		}
	}
	return here, self
}

// moving reports reassignments in progress.
func (r *Running) moving() []doctor.Finding {
	if len(r.Moving) == 0 {
		return []doctor.Finding{passed("moves", "no partition reassignment is in progress")}
	}
	return []doctor.Finding{failed("moves", r.tool("kafka-reassign-partitions",
		"--list    # wait until the list is empty"),
		"%s being reassigned (%s); wait for the reassignments to finish before an Odradek controller takes over",
		countWithVerb(len(r.Moving), "partition"), abbreviate(r.Moving))}
}

// stopped reports whether this node is already stopped. A partition that lacks only this node's replica recovers when
// the node starts.
func (r *Running) stopped(n *Node) (id int32, ok bool) {
	if n.Config == nil {
		return 0, false
	}
	id = int32(n.Config.NodeID)
	b := r.broker(id)
	return id, b != nil && b.Fenced
}

// inSync reports partitions that cannot afford to lose another replica, and partitions that are stored only on this
// node.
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
		out = append(out, failed("replicas", wait,
			"%s offline or under-replicated (%s); wait until the cluster is healthy",
			countWithVerb(len(lacking), "partition"), abbreviate(lacking)))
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
	if len(only) > 0 {
		out = append(out, passed("replicas",
			"%s stored only on this node (%s) and will be offline while the node is stopped",
			countWithVerb(len(only), "partition"), abbreviate(only)))
	}
	return out
}
