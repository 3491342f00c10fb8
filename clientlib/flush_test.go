package clientlib

import (
	"context"
	"testing"
	"time"
)

// The first records for a topic wait for its metadata. Flush must not leave them waiting for linger.ms afterwards.
func TestFlushBeforeMetadata(t *testing.T) {
	at := address(startNode(t, t.TempDir(), "127.0.0.1:0"))
	createTopic(t, newClient(t, at), "t", 2)
	p, err := newClient(t, at).NewProducer(ProducerConfig{Linger: time.Hour,
		DeliveryTimeout: 2 * time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for partition := range int32(2) {
		if err := p.Produce(ctx, &Message{Topic: "t", Partition: new(partition), Value: []byte("v")}, nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := p.Flush(ctx); err != nil {
		t.Errorf("Flush: %v", err)
	}
}
