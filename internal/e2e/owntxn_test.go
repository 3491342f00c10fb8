package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
)

// TestOwnTransactions runs clientlib's transactions against Apache Kafka, with both protocol versions.
func TestOwnTransactions(t *testing.T) {
	need.Long(t)
	for _, version := range []int16{2, 1} {
		t.Run(fmt.Sprint("transaction.version ", version), func(t *testing.T) {
			kafka, err := brokers.StartKafka(java(t), t.TempDir(), map[string]string{"auto.create.topics.enable": "false",
				"transaction.abort.timed.out.transaction.cleanup.interval.ms": "200", "transaction.remove.expired.transaction.cleanup.interval.ms": "200"})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(kafka.End)
			setTransactionVersion(t, kafka.Address, version)
			runTxnTests(t, kafka.Address)
		})
	}
}

// TestOwnTransactionsHere runs the same tests against Odradek.
func TestOwnTransactionsHere(t *testing.T) {
	address := start(t, "auto.create.topics.enable=false", "group.initial.rebalance.delay.ms=0",
		"transaction.partition.verification.enable=false", promptAborts).address
	runTxnTests(t, address)
	t.Run("open", func(t *testing.T) { openTxnTools(t, address) })
}

const promptAborts = "transaction.abort.timed.out.transaction.cleanup.interval.ms=200"

// runTxnTests checks the guarantees of clientlib's transactions on any broker that has the setting promptAborts.
func runTxnTests(t *testing.T, address string) {
	t.Run("all or nothing", func(t *testing.T) { testTxnAtomicity(t, address) })
	t.Run("fenced", func(t *testing.T) { testTxnFencing(t, address) })
	t.Run("too late", func(t *testing.T) { testTxnTimeout(t, address) })
	t.Run("offsets", func(t *testing.T) { testTxnOffsets(t, address) })
	t.Run("process", func(t *testing.T) { testTxnProcess(t, address) })
}

func txnProducer(t *testing.T, address, id string, timeout time.Duration) *clientlib.Producer {
	t.Helper()
	p, err := newClientlibClient(t,
		address).NewProducer(clientlib.ProducerConfig{TransactionalID: id, TransactionTimeout: timeout})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func beginTxn(t *testing.T, ctx context.Context, p *clientlib.Producer) *clientlib.Txn {
	t.Helper()
	txn, err := p.Begin(ctx)
	if err != nil {
		t.Fatal(err)
	}
	return txn
}

func produceInTxn(t *testing.T, ctx context.Context, txn *clientlib.Txn, topic string, partition int32, value string) {
	t.Helper()
	if err := txn.Produce(ctx, &clientlib.Message{Topic: topic, Partition: new(partition), Value: []byte(value)},
		nil); err != nil {
		t.Fatal(err)
	}
}

// wantCommitted reads the committed records of a topic until each partition has exactly the wanted values, in order.
func wantCommitted(t *testing.T, ctx context.Context, address, topic string, want [][]string) {
	t.Helper()
	k, err := newClientlibClient(t, address).NewConsumer(clientlib.ConsumerConfig{ReadCommitted: true})
	if err != nil {
		t.Fatal(err)
	}
	for i := range want {
		k.Assign(topic, int32(i), proto.Earliest())
	}
	got := make([][]string, len(want))
	for !slices.EqualFunc(got, want, slices.Equal) {
		records, err := k.Poll(ctx)
		if err != nil {
			t.Fatalf("%v; got %v, want %v", err, got, want)
		}
		for _, r := range records {
			got[r.Partition] = append(got[r.Partition], string(r.Value))
		}
		for i := range got {
			if len(got[i]) > len(want[i]) {
				t.Fatalf("got %v, want %v", got, want)
			}
		}
	}
}

func testTxnAtomicity(t *testing.T, address string) {
	ctx := deadline(t, 2*time.Minute)
	topic := createFilledTopic(t, address, "all", 3, 0)
	p := txnProducer(t, address, topic, time.Minute)
	if err := p.Produce(ctx, &clientlib.Message{Topic: topic}, nil); err == nil ||
		!strings.Contains(err.Error(), "only inside a transaction") {
		t.Errorf("outside a transaction: %v", err)
	}
	want := make([][]string, 3)
	for round := range 12 {
		txn := beginTxn(t, ctx, p)
		if _, err := p.Begin(ctx); err == nil {
			t.Error("Begin succeeded while a transaction was open")
		}
		commit := round%3 != 1
		for i := range int32(round % 7) {
			value := fmt.Sprintf("%d-%d", round, i)
			produceInTxn(t, ctx, txn, topic, i%3, value)
			if commit {
				want[i%3] = append(want[i%3], value)
			}
		}
		if round%4 == 1 { // otherwise nothing may have been sent yet
			if err := p.Flush(ctx); err != nil {
				t.Fatal(err)
			}
		}
		end := txn.Abort
		if commit {
			end = txn.Commit
		}
		if err := end(ctx); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
		if err := txn.Abort(ctx); err != nil {
			t.Errorf("Abort after the end: %v", err)
		}
		if err := txn.Produce(ctx, &clientlib.Message{Topic: topic}, nil); err == nil {
			t.Error("a finished transaction accepted a record")
		}
	}
	wantCommitted(t, ctx, address, topic, want)
	txn := beginTxn(t, ctx, p)
	produceInTxn(t, ctx, txn, topic, 7, "to a partition that is not there")
	if err := txn.Commit(ctx); !errors.Is(err, clientlib.ErrAborted) {
		t.Errorf("Commit after a rejected record returned %v", err)
	}
	txn = beginTxn(t, ctx, p)
	produceInTxn(t, ctx, txn, topic, 0, "last")
	if err := txn.Commit(ctx); err != nil {
		t.Error(err)
	}
	want[0] = append(want[0], "last")
	wantCommitted(t, ctx, address, topic, want)
}

func testTxnFencing(t *testing.T, address string) {
	ctx := deadline(t, time.Minute)
	topic := createFilledTopic(t, address, "fenced", 1, 0)
	old, next := txnProducer(t, address, topic, time.Minute), txnProducer(t, address, topic, time.Minute)
	stale := beginTxn(t, ctx, old)
	produceInTxn(t, ctx, stale, topic, 0, "of the old one")
	if err := old.Flush(ctx); err != nil {
		t.Fatal(err)
	}
	txn := beginTxn(t, ctx, next)
	produceInTxn(t, ctx, txn, topic, 0, "of the next one")
	if err := txn.Commit(ctx); err != nil {
		t.Fatal(err)
	}
	if err := stale.Commit(ctx); !errors.Is(err, clientlib.ErrFenced) {
		t.Errorf("Commit of the fenced producer: %v", err)
	}
	if _, err := old.Begin(ctx); !errors.Is(err, clientlib.ErrFenced) {
		t.Errorf("Begin of the fenced producer: %v", err)
	}
	wantCommitted(t, ctx, address, topic, [][]string{{"of the next one"}})
}

func testTxnTimeout(t *testing.T, address string) {
	ctx := deadline(t, time.Minute)
	topic := createFilledTopic(t, address, "late", 1, 0)
	p := txnProducer(t, address, topic, 500*time.Millisecond)
	txn := beginTxn(t, ctx, p)
	produceInTxn(t, ctx, txn, topic, 0, "late")
	if err := p.Flush(ctx); err != nil {
		t.Fatal(err)
	}
	time.Sleep(2 * time.Second)
	err := txn.Commit(ctx)
	if err == nil {
		t.Fatal("a transaction that timed out was committed")
	}
	t.Log(err)
	if errors.Is(err, clientlib.ErrFenced) { // protocol v1 cannot distinguish a timeout from fencing
		return
	}
	if !errors.Is(err, clientlib.ErrAborted) {
		t.Error("the error does not wrap ErrAborted")
	}
	txn = beginTxn(t, ctx, p)
	produceInTxn(t, ctx, txn, topic, 0, "in time")
	if err := txn.Commit(ctx); err != nil {
		t.Error(err)
	}
	wantCommitted(t, ctx, address, topic, [][]string{{"in time"}})
}

func testTxnOffsets(t *testing.T, address string) {
	ctx := deadline(t, time.Minute)
	topic := createFilledTopic(t, address, "offsets", 1, 10)
	g, err := newClientlibClient(t,
		address).Group(clientlib.GroupConfig{ID: topic, Topics: []string{topic}, AutoCommit: -1,
		Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest}})
	if err != nil {
		t.Fatal(err)
	}
	records, err := g.Poll(ctx)
	if err != nil {
		t.Fatal(err)
	}
	p := txnProducer(t, address, topic, time.Minute)
	wantOffset := func(want int64) {
		t.Helper()
		if got, err := g.Committed(ctx); err != nil || len(got) != 1 || got[0].Offset != want {
			t.Errorf("committed offsets: %+v, %v; want %d", got, err, want)
		}
	}
	txn := beginTxn(t, ctx, p)
	if err := txn.SendOffsets(ctx, g, clientlib.After(&records[0])); err != nil {
		t.Fatal(err)
	}
	if err := txn.Abort(ctx); err != nil {
		t.Fatal(err)
	}
	wantOffset(-1)
	txn = beginTxn(t, ctx, p)
	if err := txn.SendOffsets(ctx, g, clientlib.After(&records[1])); err != nil {
		t.Fatal(err)
	}
	if err := txn.Commit(ctx); err != nil {
		t.Fatal(err)
	}
	wantOffset(2)
	txn = beginTxn(t, ctx, p)
	if err := txn.SendOffsets(ctx, g, clientlib.CommitOffset{TopicPartition: clientlib.TopicPartition{Topic: topic, Partition: 5}, Offset: 1}); !errors.Is(err, clientlib.ErrLostPartitions) {
		t.Errorf("SendOffsets for an unassigned partition: %v", err)
	}
	if err := txn.Commit(ctx); !errors.Is(err, clientlib.ErrAborted) {
		t.Errorf("Commit after a failed SendOffsets: %v", err)
	}
	if err := g.Close(ctx); err != nil {
		t.Error(err)
	}
}

// testTxnProcess copies a topic with two members. One of them fails repeatedly, leaves and rejoins.
func testTxnProcess(t *testing.T, address string) {
	ctx := deadline(t, 2*time.Minute)
	const partitions, count = 3, 600
	from, to := createFilledTopic(t, address, "from", partitions, 0), createFilledTopic(t, address, "to", partitions, 0)
	// Small batches cause many transactions.
	p, err := newClientlibClient(t, address).NewProducer(clientlib.ProducerConfig{BatchSize: 100})
	if err != nil {
		t.Fatal(err)
	}
	want := make([][]string, partitions)
	for i := range count {
		value := fmt.Sprint(i)
		if err := p.Produce(ctx, &clientlib.Message{Topic: from, Partition: new(int32(i % partitions)),
			Value: []byte(value)}, nil); err != nil {
			t.Fatal(err)
		}
		want[i%partitions] = append(want[i%partitions], value)
	}
	copying, stop := context.WithCancel(ctx)
	var members sync.WaitGroup
	for member := range 2 {
		members.Go(func() {
			for incarnation := 0; copying.Err() == nil; incarnation++ {
				if err := copyRecords(copying, address, from, to, member, incarnation); !errors.Is(err,
					errProcessingFailed) &&
					!errors.Is(err, context.Canceled) {
					t.Errorf("member %d: %v", member, err)
					return
				}
			}
		})
	}
	wantCommitted(t, ctx, address, to, want)
	stop()
	members.Wait()
	wantCommitted(t, ctx, address, to, want)
}

var errProcessingFailed = errors.New("the work failed")

// copyRecords runs a group member that copies records, until its callback fails. incarnation counts the member's
// restarts. It returns the error that ended the member.
func copyRecords(ctx context.Context, address, from, to string, member, incarnation int) error {
	c, err := clientlib.New(clientlib.Config{Bootstrap: address})
	if err != nil {
		return err
	}
	defer c.Close()
	g, err := c.Group(clientlib.GroupConfig{ID: from, Topics: []string{from},
		Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest, PartitionMaxBytes: 300}})
	if err != nil {
		return err
	}
	p, err := c.NewProducer(clientlib.ProducerConfig{TransactionalID: fmt.Sprint(from, member)})
	if err != nil {
		return err
	}
	rounds := 0
	err = g.Process(ctx, p, func(ctx context.Context, txn *clientlib.Txn, records []clientlib.Consumed) error {
		for _, r := range records {
			if err := txn.Produce(ctx, &clientlib.Message{Topic: to, Partition: new(r.Partition), Value: r.Value},
				nil); err != nil {
				return err
			}
		}
		if rounds++; rounds > 1+incarnation && member == 1 {
			return errProcessingFailed
		}
		return nil
	})
	leave, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	return errors.Join(err, g.Close(leave))
}

// setTransactionVersion downgrades the transaction protocol of a Kafka broker.
func setTransactionVersion(t *testing.T, address string, version int16) {
	t.Helper()
	ctx := deadline(t, time.Minute)
	c := newClientlibClient(t, address)
	for {
		f, err := c.Admin().Features(ctx)
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(f.List, func(f clientlib.Feature) bool { return f.Name == "transaction.version" })
		if i >= 0 && f.List[i].Level == version {
			return
		}
		req := kmsg.NewPtrUpdateFeaturesRequest()
		req.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "transaction.version", MaxVersionLevel: version, UpgradeType: 2}}
		resp, err := c.Do(ctx, clientlib.Operation{Request: req, Target: proto.Controller()})
		if err != nil {
			t.Fatal(err)
		}
		if got := resp.(*kmsg.UpdateFeaturesResponse); got.ErrorCode != 0 {
			t.Fatalf("%d: %s", got.ErrorCode, *got.ErrorMessage)
		}
	}
}
