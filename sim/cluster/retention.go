package cluster

import (
	"strconv"

	"odradek/core"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// LogStart returns where a partition begins; false while the node does not serve.
func (w *World) LogStart(topic string, partition int32) (record.Offset, bool) {
	if len(w.Nodes) == 0 {
		return 0, false
	}
	_, s, ok := w.Leads(topic, partition)
	return s.LogStart, ok
}

// Beginning is the latest start of a partition's replicas. A reader may have been sent there by the
// leader of a moment ago, whose successor has not deleted as much yet.
func (w *World) Beginning(topic string, partition int32) record.Offset {
	start, _ := w.LogStart(topic, partition)
	for _, n := range w.Nodes {
		if n.Serving() && n.P.View.Image != nil {
			s, _ := n.look(topic, partition)
			start = max(start, s.LogStart)
		}
	}
	return start
}

// look returns the state of a node's replica; false if it has none.
func (n *Node) look(topic string, partition int32) (core.PartitionState, bool) {
	t, ok := n.topic(topic)
	if !ok {
		return core.PartitionState{}, false
	}
	return n.P.Core.Look(stream.ID{Topic: t.ID, Partition: partition})
}

// retention returns what a topic is to keep.
func (n *Node) retention(topic string) (ms, size int64) {
	ms, size = n.defaultRetention()
	if v, ok := n.P.View.Image.ConfigValue(image.ResourceTopic, topic, "retention.ms"); ok {
		ms, _ = strconv.ParseInt(v, 10, 64)
	}
	if v, ok := n.P.View.Image.ConfigValue(image.ResourceTopic, topic, "retention.bytes"); ok {
		size, _ = strconv.ParseInt(v, 10, 64)
	}
	return ms, size
}

// defaultRetention returns the limits that the scenario gives to all nodes.
func (n *Node) defaultRetention() (ms, size int64) {
	ms, size = -1, -1
	for _, kv := range n.W.Opt.Node {
		switch kv.Key {
		case defaultRetentionKey:
			ms, _ = strconv.ParseInt(kv.Value, 10, 64)
		case "log.retention.bytes":
			size, _ = strconv.ParseInt(kv.Value, 10, 64)
		}
	}
	return ms, size
}
