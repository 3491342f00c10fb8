package cluster

import (
	"strconv"

	"odradek/core/image"
	"odradek/sim/oracle/model"
)

// durableNow reports whether a topic's acknowledgements currently guarantee durability, according to the node's
// published metadata. A config change may have enabled fsync for a topic that started without it.
func (n *Node) durableNow(topic string) bool {
	if n.W.Durable(topic) {
		return true
	}
	img := n.P.View.Image
	// The records of these topics may be deleted or compacted while their retries are acknowledged.
	if topic == ChurnTopic || topic == TransientTopic || topic == ProbedLogTopic || img == nil {
		return false
	}
	return n.P.topicAt(img, topic).Durable()
}

func (w *World) Durable(topic string) bool {
	for i := range w.Opt.Topics {
		if w.Opt.Topics[i].Name == topic {
			return w.Opt.Topics[i].Durable()
		}
	}
	return false
}

// MinInsync returns the min.insync.replicas of a partition, according to the metadata.
func MinInsync(img *image.Image, topic string, p *image.Partition) int {
	value, ok := img.ConfigValue(image.ResourceTopic, topic, "min.insync.replicas")
	if !ok {
		value, ok = img.ConfigValue(image.ResourceBroker, "", "min.insync.replicas")
	}
	if !ok {
		return model.DefaultMinISR(len(p.Replicas) - len(p.Adding))
	}
	count, _ := strconv.Atoi(value) // the controller has validated it
	return max(count, 1)
}

// ChurnTopic is the topic that is repeatedly created and deleted. Its name has the first and the last character of each
// range that is legal in topic names. Invariant: only the churn client uses it.
const ChurnTopic = "churn.aA_0-zZ9"

// Coordinators returns the number of partitions of __consumer_offsets.
func (w *World) Coordinators() int32 {
	for _, kv := range w.Opt.Node {
		if kv.Key == "offsets.topic.num.partitions" {
			return int32(kv.Value[0] - '0')
		}
	}
	return 1
}

// TransientTopic is the topic that is deleted while transactions and consumers use it.
const TransientTopic = "transient"

// NewestImage returns the newest committed metadata, or nil if there is none or the only node is down.
func (w *World) NewestImage() *image.Image {
	if p := w.Nodes[0].P; w.Alone() && p != nil {
		return p.View.Image
	}
	return w.Newest
}
