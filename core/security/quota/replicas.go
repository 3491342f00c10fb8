package quota

import (
	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

// Replicas reports which replicas are throttled. It parses each topic's list once and caches it.
type Replicas struct {
	Key   string // the topic config that lists them
	lists map[string]list
}

// list is a topic's parsed list of throttled replicas, with the config value that it was parsed from.
type list struct {
	value string
	config.Throttled
}

// maxLists limits the cached lists, because the cache is not notified of deleted topics.
const maxLists = 10_000

// Has reports whether a broker's replica of a partition is throttled.
func (r *Replicas) Has(img *image.Image, topic string, partition int32, broker record.NodeID) bool {
	value, ok := img.ConfigValue(image.ResourceTopic, topic, r.Key)
	if !ok {
		delete(r.lists, topic)
		return false
	}
	l, ok := r.lists[topic]
	if !ok || l.value != value {
		if r.lists == nil || len(r.lists) >= maxLists {
			r.lists = map[string]list{}
		}
		l = list{value, config.ParseThrottled(value)}
		r.lists[topic] = l
	}
	return l.Has(partition, broker)
}
