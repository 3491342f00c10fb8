package cli

import "testing"

// TestMarkKafkaReplicas checks that replicas on Apache Kafka brokers are marked with an asterisk.
func TestMarkKafkaReplicas(t *testing.T) {
	d := describedJSON{Partitions: []partitionJSON{{Replicas: []int32{1, 2, 3}}, {Replicas: []int32{1}}}}
	d.markKafkaReplicas([]int32{2, 3})
	if got := formatWithAsterisks(d.Partitions[0].Replicas, d.Partitions[0].Kafka); got != "1,2*,3*" {
		t.Errorf("replicas of the first partition: %s", got)
	}
	if d.Partitions[1].Kafka != nil {
		t.Errorf("a partition without Kafka replicas has %v marked", d.Partitions[1].Kafka)
	}
}
