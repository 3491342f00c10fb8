package clientlib_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/internal/testkit/exampletb"
	"odradek/internal/testkit/testcluster"
)

// This example creates a topic, produces two records, and consumes them as a member of a group.
func Example() {
	t := exampletb.New() // these lines start a broker for the example
	defer t.Close()
	bootstrap := testcluster.InProcess(t, testcluster.Config{
		Settings: []string{"group.initial.rebalance.delay.ms=0"},
	}).Node(1).Address()

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	client, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	topic := clientlib.NewTopic{Name: "orders", Partitions: 1}
	if _, err := client.Admin().CreateTopics(ctx, false, topic); err != nil {
		log.Fatal(err)
	}

	producer, err := client.NewProducer(clientlib.ProducerConfig{})
	if err != nil {
		log.Fatal(err)
	}
	for _, item := range []string{"book", "lamp"} {
		record := &clientlib.Message{Topic: "orders", Value: []byte(item)}
		if _, err := producer.ProduceWait(ctx, record); err != nil {
			log.Fatal(err)
		}
	}

	group, err := client.Group(clientlib.GroupConfig{ID: "billing", Topics: []string{"orders"},
		Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest}})
	if err != nil {
		log.Fatal(err)
	}
	for received := 0; received < 2; {
		records, err := group.Poll(ctx)
		if err != nil {
			log.Fatal(err)
		}
		for _, r := range records {
			fmt.Printf("offset %d: %s\n", r.Offset, r.Value)
		}
		received += len(records)
	}
	if err := group.Close(ctx); err != nil { // commits the offsets and leaves the group
		log.Fatal(err)
	}
	// Output:
	// offset 0: book
	// offset 1: lamp
}
