// Package loglevel keeps the levels of a node's loggers, filters records by them, and serves them as Kafka's
// BROKER_LOGGER resource.
//
// See design record 67.
package loglevel

import (
	"slices"
	"strings"
)

// Logger is a subsystem with its own level. Subsystems inherit from All, which inherits from Root.
type Logger int

// The loggers.
const (
	Root Logger = iota
	All
	Authorizer
	Cleaner
	Config
	Controller
	Group
	Network
	Node
	Quorum
	Registry
	Replica
	Request
	Storage
	Transaction
	count
)

// names has each logger's name, followed by the names of its counterparts in Kafka.
var names = [count]string{
	Root:       "root",
	All:        "odradek kafka org.apache.kafka",
	Authorizer: "odradek.authorizer kafka.authorizer.logger",
	Cleaner:    "odradek.cleaner kafka.log.LogCleaner org.apache.kafka.storage.internals.log.LogCleaner",
	Config:     "odradek.config kafka.server.KafkaConfig",
	Controller: "odradek.controller kafka.controller org.apache.kafka.controller kafka.server.ControllerServer",
	Group:      "odradek.group kafka.coordinator.group org.apache.kafka.coordinator.group",
	Network: "odradek.network kafka.network kafka.network.SocketServer org.apache.kafka.common.network.Selector " +
		"org.apache.kafka.server.quota.ClientQuotaManager$ThrottledChannelReaper",
	Node:     "odradek.node kafka.server.BrokerServer",
	Quorum:   "odradek.quorum org.apache.kafka.raft",
	Registry: "odradek.registry",
	Replica: "odradek.replica state.change.logger kafka.server.ReplicaManager kafka.cluster.Partition " +
		"kafka.cluster.Replica",
	Request:     "odradek.request kafka.request.logger kafka.server.KafkaApis kafka.server.KafkaRequestHandler",
	Storage:     "odradek.storage kafka.log",
	Transaction: "odradek.transaction kafka.coordinator.transaction",
}

// String returns the logger's own name.
func (l Logger) String() string { return strings.Fields(names[l])[0] }

func find(name string) (Logger, bool) {
	i := slices.IndexFunc(names[:], func(all string) bool { return slices.Contains(strings.Fields(all), name) })
	return Logger(i), i >= 0
}
