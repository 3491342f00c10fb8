//go:build cgo

package e2e

import (
	"testing"

	"github.com/confluentinc/confluent-kafka-go/v2/kafka"
)

// TestFramesConfluent checks that librdkafka can read every compression variant that a node accepts.
func TestFramesConfluent(t *testing.T) {
	t.Parallel()
	n, accepted := startNodeWithFrames(t, false)
	c := confluentConsumer(t, n, kafka.ConfigMap{"receive.message.max.bytes": 100_000_000})
	topic := "frames"
	if err := c.Assign([]kafka.TopicPartition{{Topic: &topic, Partition: 0, Offset: kafka.OffsetBeginning}}); err != nil {
		t.Fatal(err)
	}
	var got []string
	for len(got) < len(accepted) {
		switch e := c.Poll(60_000).(type) {
		case *kafka.Message:
			got = append(got, valueFingerprint(e.Value))
		case kafka.Error:
			t.Fatalf("%v: %v", &accepted[len(got)], e)
		case nil:
			t.Fatalf("%v: no message within a minute", &accepted[len(got)])
		}
	}
	compareValues(t, "librdkafka", accepted, got)
}
