package cluster

import (
	"odradek/core/config"
	"odradek/core/image"
)

// durableNow reports whether acknowledgements of a topic that leave now are durable, by what is published: an
// alter may have made a relaxed topic so.
func (n *Node) durableNow(topic string) bool {
	if n.W.Durable(topic) {
		return true
	}
	img := n.P.View.Image
	if topic == ChurnTopic || img == nil { // its records go again while retries of them are answered
		return false
	}
	cfg, _ := config.StoredTopic(n.P.View.Config.At(img), config.Entries(img, image.ResourceTopic, topic))
	return cfg.Durable()
}

func (w *World) Durable(topic string) bool {
	for i := range w.Opt.Topics {
		if w.Opt.Topics[i].Name == topic {
			return w.Opt.Topics[i].Durable()
		}
	}
	return false
}

// ChurnTopic is the name, with the first and the last of each kind of characters that a name may have.
// Invariant: no other client uses it.
const ChurnTopic = "churn.aA_0-zZ9"

// Coordinators is how many partitions __consumer_offsets has.
func (w *World) Coordinators() int32 {
	for _, kv := range w.Opt.Node {
		if kv.Key == "offsets.topic.num.partitions" {
			return int32(kv.Value[0] - '0')
		}
	}
	return 1
}
