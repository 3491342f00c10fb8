package clientlib

import (
	"context"
	"testing"
	"time"

	"odradek/clientlib/proto"
)

// The first records for a topic wait for its metadata. Flush must not leave them waiting for linger.ms afterwards.
func TestFlushBeforeMetadata(t *testing.T) {
	at := address(startNode(t, t.TempDir(), "127.0.0.1:0"))
	createTopic(t, newClient(t, at), "t", 2)
	p, err := newClient(t, at).Producer(proto.ProducerConfig{Linger: int64(time.Hour),
		DeliveryTimeout: int64(2 * time.Hour)})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for partition := range int32(2) {
		if err := p.Send(ctx, &Record{Topic: "t", Partition: partition, Value: []byte("v")}, nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := p.Flush(ctx); err != nil {
		t.Errorf("Flush: %v", err)
	}
}
