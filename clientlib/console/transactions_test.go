package console

import (
	"context"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
)

// TestTransactions: who wonders why a consumer gets no more finds the transaction that it waits
// behind.
func TestTransactions(t *testing.T) {
	at := startNode(t)
	p := open(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	client, err := clientlib.New(clientlib.Config{Bootstrap: at})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // which only ends what hangs
	defer cancel()
	if _, err := client.Admin().CreateTopics(ctx, false, clientlib.NewTopic{Name: "ledger", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	producer, err := client.NewProducer(clientlib.ProducerConfig{TransactionalID: "ledger-writer-7"})
	if err != nil {
		t.Fatal(err)
	}
	txn, err := producer.Begin(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if err := txn.Produce(ctx, &clientlib.Message{Topic: "ledger", Partition: new(int32(0)), Value: []byte("in doubt")},
		nil); err != nil {
		t.Fatal(err)
	}
	if err := producer.Flush(ctx); err != nil {
		t.Fatal(err)
	}
	if err := client.Admin().AlterGroupOffsets(ctx, "audit", clientlib.CommitOffset{TopicPartition: clientlib.TopicPartition{Topic: "ledger"},
		Offset: 0, LeaderEpoch: -1}); err != nil {
		t.Fatal(err)
	}
	p.wants(p.get("/transactions"), "ledger-writer-7 Ongoing", "ledger-0", "odradek txn list")
	p.wants(p.get("/find", "q", "writer-7"), "ledger-writer-7")
	p.wants(p.get("/group", "id", "audit"), "are blocked by open transaction ledger-writer-7")
	p.wants(p.get("/messages", "topic", "ledger"), "open: ledger-writer-7 in doubt")
	if page := p.get("/messages", "topic", "ledger", "committed", "1"); strings.Contains(page, "in doubt") {
		t.Error("what is not committed is shown")
	}
	if err := txn.Commit(ctx); err != nil {
		t.Fatal(err)
	}
	for !strings.Contains(p.get("/messages", "topic", "ledger", "committed", "1"), "in doubt") {
		if ctx.Err() != nil { // the commit is decided, and its marker follows
			t.Fatal("what is committed is not shown")
		}
	}
	if page := p.get("/group", "id", "audit"); strings.Contains(page, "blocked by open transaction") {
		t.Error("the group still waits")
	}
	if txn, err = producer.Begin(ctx); err != nil {
		t.Fatal(err)
	}
	if err := txn.Produce(ctx,
		&clientlib.Message{Topic: "ledger", Partition: new(int32(0)), Value: []byte("taken back")}, nil); err != nil {
		t.Fatal(err)
	}
	if err := producer.Flush(ctx); err != nil {
		t.Fatal(err)
	}
	if err := txn.Abort(ctx); err != nil {
		t.Fatal(err)
	}
	for !strings.Contains(words(p.get("/messages", "topic", "ledger")), "aborted taken back") {
		if ctx.Err() != nil {
			t.Fatalf("it is not told that the transaction was aborted: %s", words(p.get("/messages", "topic", "ledger")))
		}
	}
	if page := words(p.get("/messages", "topic", "ledger")); strings.Contains(page, "open: ledger-writer-7 in doubt") {
		t.Errorf("what is committed counts as open: %s", page)
	}
}
