package config

import (
	"slices"
	"strconv"

	"odradek/core/image"
)

// CoordinatorKind identifies a kind of coordinator. It is an index into Coordinators.
type CoordinatorKind int

// These are the kinds of coordinators. Package shards iterates over them in this order, so add new kinds last.
const (
	GroupCoordinator CoordinatorKind = iota
	TransactionCoordinator
	ShareCoordinator
)

// The key types of FindCoordinator.
const (
	GroupKeyType       int8 = 0
	TransactionKeyType int8 = 1
	ShareKeyType       int8 = 2
)

// Coordinator describes a kind of coordinator and the internal topic that stores its state.
type Coordinator struct {
	KeyType int8 // in FindCoordinator
	Topic   string
	// Feature is the feature that enables the coordinator, if earlier releases do not implement it. See TopicBlocked.
	Feature string
	// PartitionsKey and ReplicasKey are the config keys that size the topic.
	PartitionsKey, ReplicasKey string
	// MinInsyncKey is the config key for its min.insync.replicas, if it has one.
	MinInsyncKey string
	// Size returns the values of the keys that size the topic.
	Size func(*Node) TopicSize
	// TopicConfigs returns the name and value of each config that the topic is created with.
	TopicConfigs func(n *Node, replicas int16) [][2]string
}

// TopicSize is the configured size of an internal topic.
type TopicSize struct {
	Partitions          int32
	Replicas            int16
	ReplicasAreDefaults bool // the operator has not set the replication factor
}

// Coordinators has one row for each kind. The topics are configured as in Kafka, except for smaller
// segments, which load and compact sooner, and larger group records, which hold all members.
var Coordinators = [...]Coordinator{
	GroupCoordinator: {
		KeyType:       GroupKeyType,
		Topic:         GroupsTopic,
		PartitionsKey: "offsets.topic.num.partitions",
		ReplicasKey:   "offsets.topic.replication.factor",
		Size: func(n *Node) TopicSize {
			return TopicSize{n.Groups.Partitions, n.Groups.Replicas, n.Groups.ReplicasAreDefaults}
		},
		TopicConfigs: func(*Node, int16) [][2]string {
			return [][2]string{{"cleanup.policy", "compact"}, {"compression.type", "producer"},
				{"segment.bytes", "16777216"}, {"max.message.bytes", "8388608"}}
		},
	},
	TransactionCoordinator: {
		KeyType:       TransactionKeyType,
		Topic:         TransactionsTopic,
		PartitionsKey: "transaction.state.log.num.partitions",
		ReplicasKey:   "transaction.state.log.replication.factor",
		MinInsyncKey:  "transaction.state.log.min.isr",
		Size: func(n *Node) TopicSize {
			return TopicSize{n.Transactions.Partitions, n.Transactions.Replicas, n.Transactions.ReplicasAreDefaults}
		},
		TopicConfigs: func(n *Node, replicas int16) [][2]string {
			return [][2]string{{"cleanup.policy", "compact"}, {"compression.type", "uncompressed"},
				{"unclean.leader.election.enable", "false"},
				{"min.insync.replicas", strconv.Itoa(int(min(n.Transactions.InSync, int32(replicas))))},
				{"segment.bytes", "16777216"}}
		},
	},
	ShareCoordinator: {
		KeyType:       ShareKeyType,
		Topic:         ShareStateTopic,
		Feature:       image.ShareVersion,
		PartitionsKey: "share.coordinator.state.topic.num.partitions",
		ReplicasKey:   "share.coordinator.state.topic.replication.factor",
		MinInsyncKey:  "share.coordinator.state.topic.min.isr",
		Size:          func(n *Node) TopicSize { return n.Shares.StateTopic },
		TopicConfigs: func(n *Node, replicas int16) [][2]string {
			return [][2]string{{"cleanup.policy", "delete"}, {"compression.type", "producer"}, {"retention.ms", "-1"},
				{"min.insync.replicas", strconv.Itoa(int(min(n.Shares.InSync, replicas)))},
				{"segment.bytes", strconv.FormatInt(n.Shares.SegmentBytes, 10)}}
		},
	},
}

// StatesMinInsync reports whether a node's configuration sets min.insync.replicas for the topic.
func (c *Coordinator) StatesMinInsync(n *Node) bool { return n.isSetExplicitly(c.MinInsyncKey) }

// CoordinatorOfKeyType returns the kind that FindCoordinator looks up with a key type.
func CoordinatorOfKeyType(keyType int8) (CoordinatorKind, bool) {
	i := slices.IndexFunc(Coordinators[:], func(c Coordinator) bool { return c.KeyType == keyType })
	return CoordinatorKind(i), i >= 0
}

// CoordinatorOfTopic returns the kind that stores its state in a topic.
func CoordinatorOfTopic(topic string) (CoordinatorKind, bool) {
	i := slices.IndexFunc(Coordinators[:], func(c Coordinator) bool { return c.Topic == topic })
	return CoordinatorKind(i), i >= 0
}
