package console

import (
	"context"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
)

// TestTransactions checks that the console shows which open transaction blocks a consumer.
func TestTransactions(t *testing.T) {
	at := startNode(t)
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	client, err := clientlib.New(clientlib.Config{Bootstrap: at})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // only to end a hang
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
	p.wantText(p.get("/transactions"), "ledger-writer-7 Ongoing", "ledger-0", "odradek txn list")
	p.wantText(p.get("/find", "q", "writer-7"), "ledger-writer-7")
	p.wantText(p.get("/group", "id", "audit"), "are blocked by open transaction ledger-writer-7")
	p.wantText(p.get("/messages", "topic", "ledger"), "open: ledger-writer-7 in doubt")
	if page := p.get("/messages", "topic", "ledger", "committed", "1"); strings.Contains(page, "in doubt") {
		t.Error("the read_committed view shows an uncommitted record")
	}
	file := p.download("records-ledger-partial.csv", "topic", "ledger", "download", "csv")
	if strings.Contains(file, "in doubt") {
		t.Error("the download has a record of an open transaction")
	}
	if err := txn.Commit(ctx); err != nil {
		t.Fatal(err)
	}
	for !strings.Contains(p.get("/messages", "topic", "ledger", "committed", "1"), "in doubt") {
		if ctx.Err() != nil { // the marker is written after the commit returns
			t.Fatal("the read_committed view lacks a committed record")
		}
	}
	if page := p.get("/group", "id", "audit"); strings.Contains(page, "blocked by open transaction") {
		t.Error("the group is still shown as blocked")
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
	for !strings.Contains(visibleText(p.get("/messages", "topic", "ledger")), "aborted taken back") {
		if ctx.Err() != nil {
			t.Fatalf("the record is not marked as aborted: %s", visibleText(p.get("/messages", "topic", "ledger")))
		}
	}
	if page := visibleText(p.get("/messages", "topic", "ledger")); strings.Contains(page,
		"open: ledger-writer-7 in doubt") {
		t.Errorf("a committed record is marked as open: %s", page)
	}
	file = p.download("records-ledger.csv", "topic", "ledger", "download", "csv")
	if strings.Contains(file, "taken back") || !strings.Contains(file, "in doubt") {
		t.Errorf("the download does not have exactly the committed record: %s", file)
	}
}
