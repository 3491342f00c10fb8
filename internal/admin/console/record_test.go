package console

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// TestPreview checks how binary values and values with a schema ID are previewed.
func TestPreview(t *testing.T) {
	avro := "\x00\x00\x00\x00\x11\x06\x41\x64\x61\x02\x1a\x2b\x3c\x4d\x5e\x6f\x70\x81\x82\x83\x84"
	for value, want := range map[string]string{
		avro:                                     "schema 17, 16 bytes: 06416461021a2b3c4d5e6f7081828384",
		"\x00\x00\x00\x00\x12{\"name\":\"Ada\"}": `schema 18: {"name":"Ada"}`,
		"\x00\x00\x00\x00\x11\x06Ada":            "schema 17, 4 bytes: 06416461",
		"\x00\x00\x01\x8f\xab\xcd\xef\x01":       "8 bytes: 0000018fabcdef01", // a long
		"\x00\x00\x00\x00\x00\x01\x02":           "7 bytes: 00000000000102",
		"\xff" + strings.Repeat("\x01", 63):      "64 bytes: ff" + strings.Repeat("01", 23) + "…",
		strings.Repeat("ü", 150):                 strings.Repeat("ü", 100) + "…",
		"null":                                   "null",
	} {
		if got := preview([]byte(value)).Text; got != want {
			t.Errorf("%q is shown as %q, want %q", value, got, want)
		}
	}
	part := showValue("value", []byte(avro), false)
	if part.Kind != "schema 17, binary" || part.Bytes != 16 || !strings.Contains(part.Text, "|.Ada") {
		t.Errorf("the record page shows %+v", part)
	}
	for filter, value := range map[string]string{"$.name = Jürgen": "\x00\x00\x00\x00\x12{\"name\":\"J\\u00fcrgen\"}", "jürgen": "\x00\x00\x00\x00\x12{\"name\":\"J\\u00fcrgen\"}", "ada": avro} {
		f, err := parseFilter(filter)
		if err != nil {
			t.Fatal(err)
		}
		if !f.matches(&clientlib.Consumed{Value: []byte(value)}) {
			t.Errorf("filter %s does not match %q", filter, value)
		}
	}
}

// TestCoordinatorRecordsAreDecoded checks that the records of __consumer_offsets and __transaction_state are displayed
// as text.
func TestCoordinatorRecordsAreDecoded(t *testing.T) {
	at := startNode(t)
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // only to end a hang
	defer cancel()
	connect := func() *clientlib.Client {
		client, err := clientlib.New(clientlib.Config{Bootstrap: at, ClientID: "app-1"})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Close)
		return client
	}
	client := connect()
	if _, err := client.Admin().CreateTopics(ctx, false, clientlib.NewTopic{Name: "orders", Partitions: 2}); err != nil {
		t.Fatal(err)
	}
	fill(t, at, "orders", 10, time.Now())
	for i, protocol := range []clientlib.GroupProtocol{clientlib.Classic, clientlib.NextGen} {
		group, err := connect().Group(clientlib.GroupConfig{ID: fmt.Sprint("billing-", i), Topics: []string{"orders"}, Protocol: protocol,
			Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest}})
		if err != nil {
			t.Fatal(err)
		}
		for read := 0; read < 10; {
			records, err := group.Poll(ctx)
			if err != nil {
				t.Fatal(err)
			}
			read += len(records)
		}
		if err := group.Commit(ctx); err != nil {
			t.Fatal(err)
		}
		if err := group.Close(ctx); err != nil {
			t.Fatal(err)
		}
	}
	producer, err := client.NewProducer(clientlib.ProducerConfig{TransactionalID: "ledger-writer-7"})
	if err != nil {
		t.Fatal(err)
	}
	txn, err := producer.Begin(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if err := txn.Produce(ctx, &clientlib.Message{Topic: "orders", Partition: new(int32(1)), Value: []byte("one")},
		nil); err != nil {
		t.Fatal(err)
	}
	if err := txn.Commit(ctx); err != nil {
		t.Fatal(err)
	}

	p.wantText(p.get("/messages", "topic", "__consumer_offsets", "filter", "billing-0, orders-1"),
		"group billing-0, orders-1 offset 5, committed 20")
	p.wantText(p.get("/messages", "topic", "__consumer_offsets", "filter", "group billing-0"),
		"group billing-0 generation 1, 1 member, assignor ", ": orders 0, 1")
	p.wantText(p.get("/messages", "topic", "__consumer_offsets", "filter", "group billing-1"), "group epoch 2",
		"target assignment epoch 2", "partitions assigned: 2", "app-1 at 127.0.0.1, subscribes to orders")
	page := p.get("/messages", "topic", "__transaction_state")
	p.wantText(page, "transactional id ledger-writer-7 Ongoing, changed 20", "epoch 0", "orders 1")
	p.wantText(p.follow(page, "/record?"), "transactional id ledger-writer-7", "binary", "timeout ", "00000000")
}
