package env

import (
	"odradek/core/config"
	"odradek/core/record"
)

// ReachableLeader returns the leader of a partition, if the committed metadata image has both a leader and its address.
func (e *Env) ReachableLeader(topic string, partition int32) (record.NodeID, bool) {
	t, ok := e.Committed.Topic(topic)
	if !ok || partition < 0 || int(partition) >= len(t.Partitions) {
		return record.NoNode, false
	}
	leader := t.Partitions[partition].Leader
	if _, ok := e.BrokerAddress(leader); !ok {
		return record.NoNode, false
	}
	return leader, true
}

// BrokerAddress returns the inter-broker address of a broker.
func (e *Env) BrokerAddress(id record.NodeID) (string, bool) {
	b, ok := e.Committed.Broker(id)
	if !ok {
		return "", false
	}
	for i := range b.Endpoints {
		if l := &b.Endpoints[i]; l.Name == e.Config.InterBroker || len(b.Endpoints) == 1 {
			return config.Address(l.Host, int32(l.Port)), true
		}
	}
	return "", false
}

// BrokerEpoch returns this broker's epoch in the committed metadata image, or -1 if this process is not registered.
func (e *Env) BrokerEpoch() int64 {
	if b, ok := e.Committed.Broker(e.Self); ok && b.Incarnation == e.Incarnation {
		return b.Epoch
	}
	return -1
}

// BrokerEpochOf returns a broker's epoch in the committed metadata image, or NoBroker if it is not registered.
func (e *Env) BrokerEpochOf(id record.NodeID) int64 {
	if b, ok := e.Committed.Broker(id); ok {
		return b.Epoch
	}
	return NoBroker
}

// NoBroker differs from every broker epoch, and from the -1 that a follower sends before it has an epoch.
const NoBroker = -2
