package clientlib

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/clientlib/proto"
	"odradek/core/contract"
)

// startForTxns starts a node with a topic of three partitions.
func startForTxns(t *testing.T, set ...contract.KeyValue) (at string) {
	t.Helper()
	n := startNode(t, t.TempDir(), "127.0.0.1:0", append(set, contract.KeyValue{Key: "auto.create.topics.enable", Value: "false"}, contract.KeyValue{Key: "group.initial.rebalance.delay.ms", Value: "0"})...)
	t.Cleanup(func() { stopNode(t, n) })
	createTopic(t, newClient(t, address(n)), "t", 3)
	return address(n)
}

func txnProducer(t *testing.T, at string, cfg ProducerConfig) *Producer {
	t.Helper()
	p, err := newClient(t, at).NewProducer(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// readCommitted reads count committed records, and returns their sorted values.
func readCommitted(t *testing.T, at string, count int) (values []string) {
	t.Helper()
	k, err := newClient(t, at).NewConsumer(ConsumerConfig{ReadCommitted: true})
	if err != nil {
		t.Fatal(err)
	}
	for i := range int32(3) {
		k.Assign("t", i, proto.Earliest())
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for len(values) < count {
		records, err := k.Poll(ctx)
		if err != nil {
			t.Fatalf("%v, after %v", err, values)
		}
		for _, r := range records {
			values = append(values, string(r.Value))
		}
	}
	slices.Sort(values)
	return values
}

// Transactions are atomic, also across a restart of the node, and all callbacks have run when Commit returns.
func TestTransactions(t *testing.T) {
	dir := t.TempDir()
	n := startNode(t, dir, "127.0.0.1:0")
	at := address(n)
	defer func() { stopNode(t, n) }()
	createTopic(t, newClient(t, at), "t", 3)
	p := txnProducer(t, at, ProducerConfig{TransactionalID: "id"})
	var want []string
	for round := range 8 {
		if round == 4 {
			stopNode(t, n)
			n = startNode(t, dir, at)
		}
		txn, err := p.Begin(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		callbacks := 0
		for i := range 5 {
			value := fmt.Sprintf("%d.%d", round, i)
			if err := txn.Produce(t.Context(), &Message{Topic: "t", Partition: new(int32(i % 3)), Value: []byte(value)},
				func(Sent, error) { callbacks++ }); err != nil {
				t.Fatal(err)
			}
			if round%2 == 0 {
				want = append(want, value)
			}
		}
		if round%2 == 1 {
			if err := txn.Abort(t.Context()); err != nil {
				t.Fatal(err)
			}
			continue
		}
		if err := txn.Commit(t.Context()); err != nil || callbacks != 5 {
			t.Fatalf("round %d: %v, %d of 5 callbacks were called", round, err, callbacks)
		}
		if err := txn.Commit(t.Context()); err != nil {
			t.Errorf("second call to Commit: %v", err)
		}
	}
	if got := readCommitted(t, at, len(want)); !slices.Equal(got, want) {
		t.Errorf("committed records are %v, want %v", got, want)
	}
}

// Each misuse returns an error that states the cause and the fix.
func TestTransactionErrors(t *testing.T) {
	at := startForTxns(t)
	ctx := t.Context()
	wantErr := func(err error, cause error, words ...string) {
		t.Helper()
		if err == nil || cause != nil && !errors.Is(err, cause) {
			t.Errorf("%v, want %v", err, cause)
			return
		}
		for _, w := range words {
			if !strings.Contains(err.Error(), w) {
				t.Errorf("%v, want it to contain %q", err, w)
			}
		}
	}
	_, err := txnProducer(t, at, ProducerConfig{}).Begin(ctx)
	wantErr(err, nil, "no transactional ID", "set TransactionalID")
	_, err = txnProducer(t, at, ProducerConfig{TransactionalID: "slow", TransactionTimeout: time.Hour}).Begin(ctx)
	wantErr(err, nil, "INVALID_TRANSACTION_TIMEOUT", "lower TransactionTimeout")
	p := txnProducer(t, at, ProducerConfig{TransactionalID: "id"})
	wantErr(p.Produce(ctx, &Message{Topic: "t"}, nil), nil, "only inside a transaction")
	txn, err := p.Begin(ctx)
	if err != nil {
		t.Fatal(err)
	}
	_, err = p.Begin(ctx)
	wantErr(err, nil, "is already open", "commit or abort it first")
	if err := txn.Produce(ctx, &Message{Topic: "t", Partition: new(int32(0)),
		Value: bytes.Repeat([]byte("x"), 900_000)}, nil); err != nil {
		t.Fatal(err)
	}
	if err := txn.Produce(ctx, &Message{Topic: "t", Partition: new(int32(9))}, nil); err != nil {
		t.Fatal(err)
	}
	if err := p.Flush(ctx); err != nil { // after this, the producer knows of the failure
		t.Fatal(err)
	}
	wantErr(txn.Produce(ctx, &Message{Topic: "t"}, nil), ErrAborted, "t-9", "abort it and begin a new transaction")
	wantErr(txn.Commit(ctx), ErrAborted, "has no partition with this number")
	wantErr(txn.Produce(ctx, &Message{Topic: "t"}, nil), nil, "Commit or Abort was already called")
	other := txnProducer(t, at, ProducerConfig{TransactionalID: "id"})
	if _, err := other.Begin(ctx); err != nil {
		t.Fatal(err)
	}
	if txn, err = p.Begin(ctx); err == nil { // it has not learned of the fencing yet
		if err = txn.Produce(ctx, &Message{Topic: "t"}, nil); err == nil {
			err = txn.Commit(ctx)
		}
		if errors.Is(err, ErrAborted) {
			_, err = p.Begin(ctx)
		}
	}
	wantErr(err, ErrFenced, "another producer")
}

// If the broker does not respond, a call returns when its context ends, and the error names the broker.
func TestTransactionSilentBroker(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	at := silent.Addr().String()
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	_, err = txnProducer(t, at, ProducerConfig{TransactionalID: "id"}).Begin(ctx)
	if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), at) {
		t.Errorf("%v, want an error that names %s", err, at)
	}
}

// Process returns the error of its callback, or of a record that can never be written. Uncommitted records are
// delivered again.
func TestProcess(t *testing.T) {
	at := startForTxns(t, contract.KeyValue{Key: "message.max.bytes", Value: "5000"})
	feeder := txnProducer(t, at, ProducerConfig{})
	createTopic(t, feeder.c, "in", 1)
	if _, err := feeder.ProduceWait(t.Context(), &Message{Topic: "in", Value: []byte("one")}); err != nil {
		t.Fatal(err)
	}
	runProcess := func(do func(context.Context, *Txn, []Consumed) error) error {
		c := newClient(t, at)
		defer c.Close()
		g, err := c.Group(GroupConfig{ID: "g", Topics: []string{"in"},
			Fetch: ConsumerConfig{Reset: proto.ResetEarliest}})
		if err != nil {
			t.Fatal(err)
		}
		p, err := c.NewProducer(ProducerConfig{TransactionalID: "id"})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		err = g.Process(ctx, p, do)
		return errors.Join(err, g.Close(ctx))
	}
	errWork := errors.New("the work failed")
	seen := 0
	copies := func(size int, err error) func(context.Context, *Txn, []Consumed) error {
		return func(ctx context.Context, txn *Txn, records []Consumed) error {
			seen += len(records)
			return errors.Join(err, txn.Produce(ctx, &Message{Topic: "t", Value: bytes.Repeat([]byte("x"), size)}, nil))
		}
	}
	if err := runProcess(copies(10, errWork)); !errors.Is(err, errWork) || seen != 1 {
		t.Errorf("%v after %d records", err, seen)
	}
	if err := runProcess(copies(9000, nil)); !errors.Is(err, ErrAborted) ||
		!strings.Contains(err.Error(), "max.message.bytes") || seen != 2 {
		t.Errorf("%v after %d records", err, seen)
	}
	once := false
	err := runProcess(func(ctx context.Context, txn *Txn, records []Consumed) error {
		if once {
			return errWork
		}
		once = true
		// To trigger another transaction.
		if _, err := feeder.ProduceWait(ctx, &Message{Topic: "in", Value: []byte("two")}); err != nil {
			return err
		}
		return copies(5, nil)(ctx, txn, records)
	})
	if !errors.Is(err, errWork) || seen != 3 {
		t.Errorf("%v after %d records", err, seen)
	}
	if got := readCommitted(t, at, 1); !slices.Equal(got, []string{"xxxxx"}) {
		t.Errorf("committed records: %q", got)
	}
}
