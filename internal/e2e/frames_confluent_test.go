//go:build cgo

package e2e

import (
	"testing"

	"github.com/confluentinc/confluent-kafka-go/v2/kafka"
)

// TestFramesConfluent has librdkafka read every frame that a node takes.
func TestFramesConfluent(t *testing.T) {
	t.Parallel()
	n, taken := storedFrames(t, false)
	c := confluentConsumer(t, n, kafka.ConfigMap{"receive.message.max.bytes": 100_000_000})
	topic := "frames"
	if err := c.Assign([]kafka.TopicPartition{{Topic: &topic, Partition: 0, Offset: kafka.OffsetBeginning}}); err != nil {
		t.Fatal(err)
	}
	var got []string
	for len(got) < len(taken) {
		switch e := c.Poll(60_000).(type) {
		case *kafka.Message:
			got = append(got, sumOf(e.Value))
		case kafka.Error:
			t.Fatalf("%v: %v", &taken[len(got)], e)
		case nil:
			t.Fatalf("%v: nothing for a minute", &taken[len(got)])
		}
	}
	compare(t, "librdkafka", taken, got)
}
