package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/internal/checks/need"
	"odradek/internal/e2e/brokers"
)

// TestTransactions commits, aborts, and passes records on from one topic to another exactly once: with franz-go, on one node.
func TestTransactions(t *testing.T) {
	t.Parallel()
	n := start(t, "group.initial.rebalance.delay.ms=0")
	createTopic(t, client(t, n), "in", partitions)
	createTopic(t, client(t, n), "out", partitions)
	createTopic(t, client(t, n), "numbers", partitions)
	transacts(t, []string{n.address})
	passesOn(t, []string{n.address}, 2, func(int) {})
}

// TestTransactionsOnThreeNodes does likewise while the nodes that coordinate are killed.
func TestTransactionsOnThreeNodes(t *testing.T) {
	c, looks := startThree(t)
	createWhole(t, c, looks, "in")
	createWhole(t, c, looks, "out")
	createWhole(t, c, looks, "numbers")
	transacts(t, c.Bootstrap())
	var down *brokers.Member
	kills := 0
	passesOn(t, c.Bootstrap(), 2, func(done int) {
		switch {
		case down == nil && done > 100+200*kills && kills < 2: // it leads partitions, and coordinates groups, too
			down = c.Node(txnCoordinatorOf(t, looks, "member-0"))
			down.End()
			kills++
			t.Logf("%s was killed after %d records", down.Name, done)
		case down != nil && done > 100+200*kills:
			if err := down.Again(); err != nil {
				t.Fatal(err)
			}
			if _, err := c.AwaitInSync(deadline(t, time.Minute), looks, "in", "out", "numbers", "__transaction_state"); err != nil {
				t.Fatal(err)
			}
			down = nil
		}
	})
}

// txnCoordinatorOf asks until a transactional id has a coordinator.
func txnCoordinatorOf(t *testing.T, c *kgo.Client, id string) int32 {
	t.Helper()
	for ctx := deadline(t, time.Minute); ; time.Sleep(10 * time.Millisecond) {
		found := kadm.NewClient(c).FindTxnCoordinators(context.WithoutCancel(ctx), id)[id]
		if found.Err == nil && found.NodeID > 0 {
			return found.NodeID
		}
		if ctx.Err() != nil {
			t.Fatal(found.Err)
		}
	}
}

// TestOwnClientsTransactions is TestOwnTransactions with a node of ours, and its tools.
func TestOwnClientsTransactions(t *testing.T) {
	for _, version := range []int16{2, 1} {
		t.Run(fmt.Sprint("transaction.version ", version), func(t *testing.T) {
			t.Parallel()
			n := start(t, "group.initial.rebalance.delay.ms=0", "transaction.partition.verification.enable="+strconv.FormatBool(version == 2))
			setTransactionVersion(t, n.address, version)
			transactions(t, n.address)
			if version == 1 { // by the second protocol nothing hangs
				openTxnTools(t, n.address)
				hangingTxnTools(t, n.address)
			}
		})
	}
}

// TestTransactionsAcrossAnUpgrade has clients of a cluster with the older protocol of transactions go on when it gets the newer one, and back.
func TestTransactionsAcrossAnUpgrade(t *testing.T) {
	t.Parallel()
	n := start(t)
	c := client(t, n)
	createTopic(t, c, "in", partitions)
	ctx, want := deadline(t, time.Minute), map[string]int{}
	writer := client(t, n, kgo.TransactionalID("stays"), kgo.ProducerLinger(0))
	for i, level := range []int16{0, 2, 1, 2} {
		update := kmsg.NewPtrUpdateFeaturesRequest()
		u := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
		u.Feature, u.MaxVersionLevel, u.UpgradeType = "transaction.version", level, int8(2-i%2) // 1: up, 2: down
		update.FeatureUpdates = append(update.FeatureUpdates, u)
		if resp, err := update.RequestWith(ctx, c); err != nil || resp.ErrorCode != 0 {
			t.Fatalf("to level %d: %v, %v", level, err, resp)
		}
		newer := client(t, n, kgo.TransactionalID(fmt.Sprint("of level ", level)), kgo.ProducerLinger(0))
		for round := range 4 {
			for who, w := range []*kgo.Client{writer, newer} {
				if err := w.BeginTransaction(); err != nil {
					t.Fatal(err)
				}
				value := fmt.Sprint(i, round, who)
				if err := w.ProduceSync(ctx, &kgo.Record{Topic: "in", Value: []byte(value)}).FirstErr(); err != nil {
					t.Fatalf("level %d, client %d: %v", level, who, err)
				}
				if err := w.EndTransaction(ctx, kgo.TransactionEndTry(round%2 == 0)); err != nil {
					t.Fatalf("level %d, client %d ends: %v", level, who, err)
				}
				if round%2 == 0 {
					want[value]++
				}
			}
		}
	}
	readsCommitted(ctx, t, []string{n.address}, "in", want)
}

// TestOutsideJavaTransactions has Apache Kafka's producer commit and abort, with its defaults.
func TestOutsideJavaTransactions(t *testing.T) {
	program := javaProgram(t, "JavaTransactions")
	n := start(t, "group.initial.rebalance.delay.ms=0")
	createTopic(t, client(t, n), "in", 1)
	createTopic(t, client(t, n), "out", 1)
	program.answers(t, [][2]string{
		{"commits and aborts", "[0.0, 0.1, 0.2, 2.0, 2.1, 2.2, 4.0, 4.1, 4.2]"},
		{"without records", "last"},
		{"a group's offsets", "[0.0, 0.1, 0.2, 2.0, 2.1, 2.2, 4.0, 4.1, 4.2, last]"},
		{"replaced", "InvalidProducerEpochException"},
	}, n.address)
}

func startThree(t *testing.T) (*brokers.Cluster, *kgo.Client) {
	t.Helper()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	c, err := brokers.StartCluster(path, dir, brokers.Loopback(3, dir), map[string]string{"group.initial.rebalance.delay.ms": "0"})
	t.Cleanup(func() {
		c.End()
		if t.Failed() {
			for _, m := range c.Nodes {
				t.Logf("%s:\n%s", m.Name, tail(m.Said(), 3000))
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	looks, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(looks.Close)
	return c, looks
}

func clientOf(t *testing.T, bootstrap []string, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(bootstrap...), kgo.MetadataMinAge(10 * time.Millisecond)}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// transacts ends every third transaction with an abort, has another client of the same id fence the first one, and demands
// that exactly what was committed is read.
func transacts(t *testing.T, bootstrap []string) {
	t.Helper()
	ctx := deadline(t, time.Minute)
	want := map[string]int{}
	var old *kgo.Client
	for who := range 2 {
		c := clientOf(t, bootstrap, kgo.TransactionalID("transacts"), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))
		for i := range 9 {
			if err := c.BeginTransaction(); err != nil {
				t.Fatal(err)
			}
			for p := range int32(3) {
				value := fmt.Sprint(who, i, p)
				if err := c.ProduceSync(ctx, &kgo.Record{Topic: "in", Partition: p, Value: []byte(value)}).FirstErr(); err != nil {
					t.Fatalf("client %d, transaction %d: %v", who, i, err)
				}
				if i%3 != 2 {
					want[value]++
				}
			}
			if err := c.EndTransaction(ctx, kgo.TransactionEndTry(i%3 != 2)); err != nil {
				t.Fatalf("client %d ends transaction %d: %v", who, i, err)
			}
		}
		if who == 0 {
			old = c
		}
	}
	if err := old.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	err := old.ProduceSync(ctx, &kgo.Record{Topic: "in", Value: []byte("of a client that was replaced")}).FirstErr()
	if err == nil {
		err = old.EndTransaction(ctx, kgo.TryCommit)
	}
	if !errors.Is(err, kerr.InvalidProducerEpoch) && !errors.Is(err, kerr.ProducerFenced) {
		t.Errorf("a client that was replaced goes on: %v", err)
	}
	readsCommitted(ctx, t, bootstrap, "in", want)
}

// readsCommitted demands that a topic has these values, each so many times, and no other.
func readsCommitted(ctx context.Context, t *testing.T, bootstrap []string, topic string, want map[string]int) {
	t.Helper()
	c := clientOf(t, bootstrap, kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(100*time.Millisecond))
	left, last := maps.Clone(want), time.Now()
	for len(left) > 0 || time.Since(last) < 300*time.Millisecond { // and nothing comes after
		poll, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
		fetches := c.PollFetches(poll)
		cancel()
		if ctx.Err() != nil {
			t.Fatalf("%s: these have not come: %v", topic, slices.Sorted(maps.Keys(left)))
		}
		fetches.EachRecord(func(r *kgo.Record) {
			last = time.Now()
			value := string(r.Value)
			if left[value] == 0 {
				t.Fatalf("%s-%d has %q at %d, which was not committed, or is there twice", topic, r.Partition, value, r.Offset)
			}
			if left[value]--; left[value] == 0 {
				delete(left, value)
			}
		})
	}
}

// passesOn has members of a group read numbered records, write each to another topic, and commit both together. during is called
// with the number of records that have been passed on.
func passesOn(t *testing.T, bootstrap []string, members int, during func(done int)) {
	t.Helper()
	const records = 600
	ctx := deadline(t, time.Minute)
	source := clientOf(t, bootstrap, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	want := map[string]int{}
	for i := range records {
		value := strconv.Itoa(i)
		want[value] = 1
		source.Produce(ctx, &kgo.Record{Topic: "numbers", Value: []byte(value)}, func(_ *kgo.Record, err error) {
			if err != nil {
				t.Errorf("a record: %v", err)
			}
		})
	}
	if err := source.Flush(ctx); err != nil {
		t.Fatal(err)
	}
	passed := make(chan int, records)
	for m := range members {
		run, end := context.WithCancel(ctx)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			for again := true; again; {
				s, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(bootstrap...), kgo.MetadataMinAge(10*time.Millisecond), kgo.TransactionalID(fmt.Sprint("member-", m)), kgo.ConsumerGroup("passes-on"),
					kgo.ConsumeTopics("numbers"), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
					kgo.FetchMaxWait(100*time.Millisecond), kgo.FetchMaxBytes(2000), kgo.ProducerLinger(0))
				if err != nil {
					t.Error(err)
					return
				}
				again = pass(run, t, s, passed)
				s.Close()
			}
		}()
		t.Cleanup(func() {
			end()
			<-ended
		})
	}
	for done := 0; done < records; {
		select {
		case n := <-passed:
			done += n
			during(done)
		case <-ctx.Done():
			t.Fatalf("%d of %d records are passed on", done, records)
		}
	}
	readsCommitted(ctx, t, bootstrap, "out", want)
}

// pass passes on what a session reads. It reports whether another session is to go on: this client gives a transaction up when it asks a broker for its coordinator that has just been killed,
// and draws the same one for its second try. Whether the transaction was committed it does not know then.
func pass(ctx context.Context, t *testing.T, s *kgo.GroupTransactSession, passed chan<- int) (again bool) {
	for ctx.Err() == nil {
		fetches := s.PollRecords(ctx, 20)
		if fetches.NumRecords() == 0 {
			continue
		}
		if err := s.Begin(); err != nil {
			t.Errorf("a transaction does not begin: %v", err)
			return false
		}
		failed := kgo.AbortingFirstErrPromise(s.Client())
		fetches.EachRecord(func(r *kgo.Record) {
			s.Produce(ctx, &kgo.Record{Topic: "out", Value: r.Value}, failed.Promise())
		})
		committed, err := s.End(ctx, failed.Err() == nil)
		if refused, ok := errors.AsType[*net.OpError](err); ok && refused.Op == "dial" {
			t.Logf("a transaction is given up: %v", err)
			passed <- fetches.NumRecords() // or another one will: the test waits for what is committed
			return ctx.Err() == nil
		}
		if err != nil && ctx.Err() == nil {
			t.Errorf("a transaction does not end: %v", err)
			return false
		}
		if committed {
			passed <- fetches.NumRecords()
		}
	}
	return false
}

const transactionsTool = "org.apache.kafka.tools.TransactionsCommand"

// TestOutsideJavaTransactionTools runs every command of kafka-transactions.sh while a transaction is open, and while one hangs.
func TestOutsideJavaTransactionTools(t *testing.T) {
	need.Long(t)
	t.Parallel()
	n := start(t, "transaction.partition.verification.enable=false")
	createTopic(t, client(t, n), "in", 1)
	ctx := deadline(t, 3*time.Minute)
	setTransactionVersion(t, n.address, 1) // by the second protocol nothing hangs
	c := clientOf(t, []string{n.address}, kgo.TransactionalID("writer"), kgo.ProducerLinger(0))
	if err := c.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := c.ProduceSync(ctx, &kgo.Record{Topic: "in", Value: []byte("open")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	tools := &clusterTools{t: t, classpath: java(t), bootstrap: n.address}
	tools.says(0, []string{`TransactionalId\s+Coordinator\s+ProducerId\s+TransactionState\s*`, `writer\s+1\s+\d+\s+Ongoing\s*`}, transactionsTool, "list")
	tools.says(0, []string{`CoordinatorId\s+TransactionalId.*TopicPartitions\s*`, `1\s+writer\s+\d+\s+0\s+Ongoing\s+\d+\s+\d+\s+\d+\s+in-0\s*`}, transactionsTool, "describe", "--transactional-id", "writer")
	tools.says(0, []string{`ProducerId\s+ProducerEpoch.*`, `\d+\s+0\s+-1\s+0\s+\d+\s+0\s*`}, transactionsTool, "describe-producers", "--topic", "in", "--partition", "0")
	tools.says(0, nil, transactionsTool, "forceTerminateTransaction", "--transactionalId", "writer")
	if err := c.EndTransaction(ctx, kgo.TryCommit); err == nil {
		t.Error("what was terminated is committed")
	}
	writesLate(ctx, t, n)
	tools.says(0, []string{`Topic\s+Partition\s+ProducerId.*`, `in\s+0\s+77\s+0\s+-1\s+2\s+\d+\s+\d+\s*`}, transactionsTool, "find-hanging", "--broker-id", "1")
	tools.says(0, nil, transactionsTool, "abort", "--topic", "in", "--partition", "0", "--start-offset", "2")
	readsCommitted(ctx, t, []string{n.address}, "in", nil)
	if got := n.scrape("/metrics")["odradek_transactional_ids"]; got != 1 {
		t.Errorf("the node coordinates %v ids, want 1", got)
	}
}

// writesLate writes an hour-old record of a transaction that no coordinator knows of.
func writesLate(ctx context.Context, t *testing.T, n *node) {
	t.Helper()
	spec := record.PlainSpec(record.AttrTransactional)
	spec.ProducerID, spec.ProducerEpoch, spec.BaseSequence = 77, 0, 0
	var b record.Builder
	b.Reset(spec)
	b.Append(record.UnixMillis(time.Now().Add(-time.Hour).UnixMilli()), nil, []byte("late"), nil)
	batch, err := b.Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	produce := kmsg.NewPtrProduceRequest()
	produce.TransactionID, produce.Acks, produce.TimeoutMillis = kmsg.StringPtr("gone"), -1, 10_000
	produce.Topics = []kmsg.ProduceRequestTopic{{Topic: "in", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.Data}}}}
	resp, err := client(t, n).Broker(1).Request(ctx, produce)
	if err != nil {
		t.Fatal(err)
	}
	if code := resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode; code != 0 {
		t.Fatalf("the late record is refused: %d", code)
	}
}
