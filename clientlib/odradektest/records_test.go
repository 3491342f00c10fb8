package odradektest

import (
	"fmt"
	"testing"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// TestSendAcceptsWhatTheTopicAllows sends records above and below the producer's default limits.
func TestSendAcceptsWhatTheTopicAllows(t *testing.T) {
	k := Start(t, Topic("large", 1, "max.message.bytes=40000000"), Topic("small", 1, "max.message.bytes=1000"))
	const size = 34 << 20 // more than the default buffer.memory
	k.Send("large", Message{Value: make([]byte, size)})
	if got := k.Records("large"); len(got) != 1 || len(got[0].Value) != size {
		t.Errorf("the topic large has %d records, want one of %d bytes", len(got), size)
	}
	record := Message{Value: make([]byte, 800)}
	k.Send("small", record, record, record)
	if got := k.Records("small"); len(got) != 3 {
		t.Errorf("the topic small has %d records, want 3", len(got))
	}
}

func TestProducePartitionsByKey(t *testing.T) {
	k := Start(t, Topic("orders", 4))
	var messages []clientlib.Message
	for i := range 8 {
		messages = append(messages, clientlib.Message{Topic: "orders", Key: fmt.Append(nil, i)})
	}
	k.Produce(messages...)
	for _, r := range k.WaitRecords("orders", len(messages)) {
		if want := proto.KeyPartition(r.Key, 4); r.Partition != want {
			t.Errorf("key %s is in partition %d, want %d", r.Key, r.Partition, want)
		}
	}
}
