package odradektest_test

import (
	"context"
	"fmt"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/odradektest"
	"odradek/internal/testkit/exampletb"
)

// This example drops the response to a produce request. The idempotent producer retries, and the
// topic contains the record once.
func Example() {
	t := exampletb.New() // in a test, use its *testing.T
	defer t.Close()

	k := odradektest.Start(t, odradektest.Topic("orders", 1))
	dropped := k.On(odradektest.Produce).Topic("orders").Once().LoseAnswer()

	producer, err := k.Client().NewProducer(clientlib.ProducerConfig{}) // or any Kafka client on k.Addr()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if _, err := producer.ProduceWait(ctx, &clientlib.Message{Topic: "orders", Value: []byte("book")}); err != nil {
		t.Fatal(err)
	}

	fmt.Println("responses dropped:", dropped.Hits())
	for _, r := range k.Records("orders") {
		fmt.Printf("offset %d: %s\n", r.Offset, r.Value)
	}
	// Output:
	// responses dropped: 1
	// offset 0: book
}
