package quota

import (
	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

// Replicas knows which replicas a throttle holds for. It reads a topic's list once, not for each
// of its partitions.
type Replicas struct {
	Key   string // the topic config that lists them
	lists map[string]list
}

type list struct {
	value string
	config.Throttled
}

// listsMost bounds the topics whose lists are kept: nothing tells when one is deleted.
const listsMost = 10_000

// Has reports whether a broker's replica of a partition is throttled.
func (r *Replicas) Has(img *image.Image, topic string, partition int32, broker record.NodeID) bool {
	value, ok := img.ConfigValue(image.ResourceTopic, topic, r.Key)
	if !ok {
		delete(r.lists, topic)
		return false
	}
	l, ok := r.lists[topic]
	if !ok || l.value != value {
		if r.lists == nil || len(r.lists) >= listsMost {
			r.lists = map[string]list{}
		}
		l = list{value, config.ParseThrottled(value)}
		r.lists[topic] = l
	}
	return l.Has(partition, broker)
}
