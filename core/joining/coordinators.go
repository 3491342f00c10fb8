package joining

import (
	"fmt"

	"odradek/core/config"
)

// ComparePartitions looks whether this node's configuration has as many partitions of the internal
// topics as they have. Nodes of this release go by the topics. A broker of Apache Kafka that started
// before a topic was made goes by its own configuration: so the difference matters where there is one.
func (j *Joining) ComparePartitions() {
	if !j.besideKafka() {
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

// besideKafka reports whether a broker of Apache Kafka is registered.
func (j *Joining) besideKafka() bool {
	for b := range j.Committed.Brokers() {
		if b.ID != j.Self && !b.Ours() {
			return true
		}
	}
	return false
}
