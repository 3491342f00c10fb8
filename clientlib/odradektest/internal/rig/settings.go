package rig

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/contract"
)

// The ports on the in-memory network.
const (
	clientsPort     = 9092
	controllersPort = 9093
	brokersPort     = 9094
)

// replicasMax is the default replication factor if there are enough brokers.
const replicasMax = 3

// address returns a node's address on the in-memory network. The host name never resolves.
func address(node int32, port int) string { return fmt.Sprintf("node-%d.invalid:%d", node, port) }

// testDefaults are the settings that remove delays from tests.
var testDefaults = map[string]string{
	"transaction.abort.timed.out.transaction.cleanup.interval.ms": "1",

	"log.flush.interval.messages":              "9223372036854775807",
	"offsets.topic.num.partitions":             "1",
	"transaction.state.log.num.partitions":     "1",
	"group.initial.rebalance.delay.ms":         "0",
	"group.min.session.timeout.ms":             "10",
	"group.consumer.min.session.timeout.ms":    "10",
	"group.consumer.min.heartbeat.interval.ms": "1",
	"group.consumer.heartbeat.interval.ms":     "100",
	"group.consumer.assignment.interval.ms":    "0",
	"broker.heartbeat.interval.ms":             "100",
	"replica.lag.time.max.ms":                  "3000",
	"replica.fetch.backoff.ms":                 "50",
	"broker.demotion.enable":                   "false", // a demotion would outlast the fault that a test injects
	"auto.leader.rebalance.enable":             "false",

	"share.coordinator.state.topic.num.partitions": "1",
	"group.share.min.session.timeout.ms":           "10",
	"group.share.min.heartbeat.interval.ms":        "1",
	"group.share.heartbeat.interval.ms":            "100",
	"group.share.assignment.interval.ms":           "0",
	"group.share.min.record.lock.duration.ms":      "1000",
}

// fixedKeys are the keys for a node's identity, addresses and directories, which the rig manages.
var fixedKeys = []string{"node.id", "broker.id", "process.roles", "listeners", "advertised.listeners",
	"listener.security.protocol.map", "inter.broker.listener.name", "security.inter.broker.protocol",
	"controller.listener.names", "controller.quorum.voters", "controller.quorum.bootstrap.servers", "log.dir",
	"log.dirs", "metadata.log.dir"}

// checkSettings rejects keys that would have no effect.
func checkSettings(set map[string]string) error {
	for _, key := range slices.Sorted(maps.Keys(set)) {
		if slices.Contains(fixedKeys, key) {
			return fmt.Errorf("%s cannot be set: the test broker manages its own addresses and storage", key)
		}
		if key == config.RegistryListenerKey || key == "schema.registry.ssl" {
			return fmt.Errorf("%s cannot be set: use --registry or odradektest.Registry() to serve the schema "+
				"registry on a free port", key)
		}
		if err := config.CheckKnown(key); err != nil {
			return err
		}
	}
	return nil
}

// settings returns a node's configuration.
func (c *Cluster) settings(n *node) (list []contract.KeyValue) {
	all := map[string]string{
		"node.id": fmt.Sprint(n.id), "process.roles": "broker", "inter.broker.listener.name": "BROKERS",
		"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,BROKERS:PLAINTEXT,CONTROLLER:PLAINTEXT",
		// Disable fetch sessions. An incremental fetch omits its partitions, and rules select by partition.
		"max.incremental.fetch.session.cache.slots": "0",
	}
	brokers := "BROKERS://" + address(n.id, brokersPort)
	all["listeners"] = "PLAINTEXT://" + address(n.id, clientsPort) + "," + brokers
	all["advertised.listeners"] = "PLAINTEXT://" + n.public + "," + brokers
	replicas := min(c.options.Nodes, replicasMax)
	for _, key := range []string{"default", "offsets.topic", "transaction.state.log", "share.coordinator.state.topic"} {
		all[key+".replication.factor"] = fmt.Sprint(replicas)
	}
	all["transaction.state.log.min.isr"] = fmt.Sprint(max(replicas-1, 1))
	all["share.coordinator.state.topic.min.isr"] = all["transaction.state.log.min.isr"]
	if c.options.Nodes == 1 {
		delete(all, "process.roles")
	} else {
		all["controller.listener.names"] = "CONTROLLER"
		all["controller.quorum.voters"] = fmt.Sprintf("%d@%s", Controller, address(Controller, controllersPort))
	}
	if n.id == Controller {
		all["process.roles"], all["listeners"] = "controller", "CONTROLLER://"+address(n.id, controllersPort)
		delete(all, "advertised.listeners")
		delete(all, "inter.broker.listener.name")
	}
	if c.registry != nil && n.id != Controller {
		all[config.RegistryListenerKey] = c.registry.address
	}
	if !c.options.LikeProduction {
		maps.Copy(all, testDefaults)
	}
	maps.Copy(all, c.options.Settings)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		list = append(list, contract.KeyValue{Key: key, Value: all[key]})
	}
	return list
}

// Pairs parses settings of the form key=value.
func Pairs(list []string) (map[string]string, error) {
	pairs := map[string]string{}
	for _, text := range list {
		key, value, ok := strings.Cut(text, "=")
		if !ok {
			return nil, fmt.Errorf("invalid setting %q: expected key=value", text)
		}
		pairs[strings.TrimSpace(key)] = strings.TrimSpace(value)
	}
	return pairs, nil
}
