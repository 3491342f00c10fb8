package clientlib

import (
	"fmt"
	"testing"

	"odradek/clientlib/proto"
)

func TestMessagePartitions(t *testing.T) {
	c := newClient(t, address(startNode(t, t.TempDir(), "127.0.0.1:0")))
	createTopic(t, c, "t", 6)
	p, err := c.NewProducer(ProducerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 12 {
		key := fmt.Append(nil, "key-", i)
		byKey, err := p.ProduceWait(t.Context(), &Message{Topic: "t", Key: key})
		if want := proto.KeyPartition(key, 6); err != nil || byKey.Partition != want {
			t.Errorf("%s went to partition %d, want %d (%v)", key, byKey.Partition, want, err)
		}
		chosen, err := p.ProduceWait(t.Context(), &Message{Topic: "t", Key: key, Partition: new(int32(i % 6))})
		if err != nil || chosen.Partition != int32(i%6) {
			t.Errorf("%s went to partition %d, want %d (%v)", key, chosen.Partition, i%6, err)
		}
	}
	if err := p.Produce(t.Context(), &Message{Topic: "t", Partition: new(int32(-1))}, nil); err == nil {
		t.Error("a negative partition is accepted")
	}
}
