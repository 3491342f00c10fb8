package joining

import (
	"fmt"

	"odradek/core/config"
)

// ComparePartitions warns if the configured partition count of an internal topic differs from the actual one. Odradek
// uses the actual count. An Apache Kafka broker that started before the topic was created uses its configuration, so
// the difference matters only in a mixed cluster.
func (j *Joining) ComparePartitions() {
	if !j.hasKafkaBroker() {
		return
	}
	for _, c := range config.Coordinators {
		configured := c.Size(j.Config).Partitions
		t, ok := j.Committed.Topic(c.Topic)
		if !ok || len(t.Partitions) == int(configured) {
			continue
		}
		key := c.PartitionsKey
		j.cannotJoin(key, fmt.Sprintf("%s has %d partitions, but %s is %d on this node: if brokers use different "+
			"values, clients keep receiving NOT_COORDINATOR", c.Topic, len(t.Partitions), key, configured),
			fmt.Sprintf("set %s=%d on every node, and restart the nodes that had a different value", key,
				len(t.Partitions)))
	}
}

// hasKafkaBroker reports whether an Apache Kafka broker is registered.
func (j *Joining) hasKafkaBroker() bool {
	for b := range j.Committed.Brokers() {
		if b.ID != j.Self && !b.Ours() {
			return true
		}
	}
	return false
}
