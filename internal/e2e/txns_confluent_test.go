//go:build cgo

package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/confluentinc/confluent-kafka-go/v2/kafka"
)

// TestConfluentTransactions runs the same transactions with librdkafka.
func TestConfluentTransactions(t *testing.T) {
	t.Parallel()
	n := start(t)
	createTopic(t, client(t, n), "confluent", 1)
	createTopic(t, client(t, n), "numbers", 1)
	p := confluentProducer(t, n, kafka.ConfigMap{"transactional.id": "confluent"})
	defer p.Close()
	go func() {
		for range p.Events() { // Delivery reports can be discarded, because a failed record fails the transaction.
		}
	}()
	ctx := deadline(t, time.Minute)
	member, err := kafka.NewConsumer(&kafka.ConfigMap{"bootstrap.servers": n.address, "group.id": "confluent"})
	if err != nil {
		t.Fatal(err)
	}
	defer member.Close()
	group, err := member.GetConsumerGroupMetadata()
	if err != nil {
		t.Fatal(err)
	}
	if err := p.InitTransactions(ctx); err != nil {
		t.Fatal(err)
	}
	topic, numbers := "confluent", "numbers"
	for i := range txnRounds {
		if err := p.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		for k := range txnRecords {
			if err := p.Produce(&kafka.Message{TopicPartition: kafka.TopicPartition{Topic: &topic, Partition: 0}, Value: fmt.Append(nil, i, ".", k)}, nil); err != nil {
				t.Fatal(err)
			}
		}
		if err := p.SendOffsetsToTransaction(ctx, []kafka.TopicPartition{{Topic: &numbers, Partition: 0, Offset: kafka.Offset(i + 1)}}, group); err != nil {
			t.Fatalf("transaction %d: %v", i, err)
		}
		end := p.CommitTransaction
		if i%2 == 1 {
			end = p.AbortTransaction
		}
		if err := end(ctx); err != nil {
			t.Fatalf("transaction %d: %v", i, err)
		}
	}
	wantTxnResults(t, n, "confluent")
}
