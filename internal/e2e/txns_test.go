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
	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
)

// TestTransactions uses franz-go on one node to commit, to abort, and to copy records from one topic to another exactly
// once.
func TestTransactions(t *testing.T) {
	t.Parallel()
	n := start(t, "group.initial.rebalance.delay.ms=0")
	createTopic(t, client(t, n), "in", partitions)
	createTopic(t, client(t, n), "out", partitions)
	createTopic(t, client(t, n), "numbers", partitions)
	checkTransactions(t, []string{n.address})
	copyExactlyOnce(t, []string{n.address}, 2, func(int) {})
}

// TestTransactionsOnThreeNodes runs the checks of TestTransactions on three nodes, and kills the transaction
// coordinator.
func TestTransactionsOnThreeNodes(t *testing.T) {
	c, observer := startThreeNodeCluster(t)
	createWhole(t, c, observer, "in")
	createWhole(t, c, observer, "out")
	createWhole(t, c, observer, "numbers")
	checkTransactions(t, c.Bootstrap())
	var down *brokers.Member
	kills := 0
	copyExactlyOnce(t, c.Bootstrap(), 2, func(done int) {
		switch {
		case down == nil && done > 100+200*kills && kills < 2: // The node also leads partitions and coordinates groups.
			down = c.Node(txnCoordinatorOf(t, observer, "member-0"))
			down.End()
			kills++
			t.Logf("%s was killed after %d records", down.Name, done)
		case down != nil && done > 100+200*kills:
			if err := down.Again(); err != nil {
				t.Fatal(err)
			}
			if _, err := c.AwaitInSync(deadline(t, time.Minute), observer, "in", "out", "numbers",
				"__transaction_state"); err != nil {
				t.Fatal(err)
			}
			down = nil
		}
	})
}

// txnCoordinatorOf retries until a transactional ID has a coordinator.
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

// TestOwnClientsTransactions runs the cases of TestOwnTransactions against Odradek, and also tests the odradek commands
// for transactions.
func TestOwnClientsTransactions(t *testing.T) {
	for _, version := range []int16{2, 1} {
		t.Run(fmt.Sprint("transaction.version ", version), func(t *testing.T) {
			t.Parallel()
			n := start(t, "group.initial.rebalance.delay.ms=0", promptAborts,
				"transaction.partition.verification.enable="+strconv.FormatBool(version == 2))
			setTransactionVersion(t, n.address, version)
			runTxnTests(t, n.address)
			if version == 1 { // Transactions cannot hang with transaction.version 2.
				openTxnTools(t, n.address)
				hangingTxnTools(t, n.address)
			}
		})
	}
}

// TestTransactionsAcrossAnUpgrade checks that clients keep working when transaction.version is upgraded and downgraded.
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
		// 1 is an upgrade, and 2 a downgrade.
		u.Feature, u.MaxVersionLevel, u.UpgradeType = "transaction.version", level, int8(2-i%2)
		update.FeatureUpdates = append(update.FeatureUpdates, u)
		if resp, err := update.RequestWith(ctx, c); err != nil || resp.ErrorCode != 0 {
			t.Fatalf("setting level %d: %v, %v", level, err, resp)
		}
		newer := client(t, n, kgo.TransactionalID(fmt.Sprint("of level ", level)), kgo.ProducerLinger(0))
		for round := range 4 {
			for clientIndex, w := range []*kgo.Client{writer, newer} {
				if err := w.BeginTransaction(); err != nil {
					t.Fatal(err)
				}
				value := fmt.Sprint(i, round, clientIndex)
				if err := w.ProduceSync(ctx, &kgo.Record{Topic: "in", Value: []byte(value)}).FirstErr(); err != nil {
					t.Fatalf("level %d, client %d: %v", level, clientIndex, err)
				}
				if err := w.EndTransaction(ctx, kgo.TransactionEndTry(round%2 == 0)); err != nil {
					t.Fatalf("level %d, client %d, EndTransaction: %v", level, clientIndex, err)
				}
				if round%2 == 0 {
					want[value]++
				}
			}
		}
	}
	wantCommittedValues(ctx, t, []string{n.address}, "in", want)
}

// TestOutsideJavaTransactions commits and aborts with Apache Kafka's producer and its default settings.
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

func startThreeNodeCluster(t *testing.T) (*brokers.Cluster, *kgo.Client) {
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
	observer, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(observer.Close)
	return c, observer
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

// checkTransactions aborts every third transaction, fences the first client with a second one that has the same ID, and
// checks that a consumer reads exactly the committed records.
func checkTransactions(t *testing.T, bootstrap []string) {
	t.Helper()
	ctx := deadline(t, time.Minute)
	want := map[string]int{}
	var old *kgo.Client
	for clientIndex := range 2 {
		c := clientOf(t, bootstrap, kgo.TransactionalID("transacts"), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))
		for i := range 9 {
			if err := c.BeginTransaction(); err != nil {
				t.Fatal(err)
			}
			for p := range int32(3) {
				value := fmt.Sprint(clientIndex, i, p)
				if err := c.ProduceSync(ctx, &kgo.Record{Topic: "in", Partition: p, Value: []byte(value)}).FirstErr(); err != nil {
					t.Fatalf("client %d, transaction %d: %v", clientIndex, i, err)
				}
				if i%3 != 2 {
					want[value]++
				}
			}
			if err := c.EndTransaction(ctx, kgo.TransactionEndTry(i%3 != 2)); err != nil {
				t.Fatalf("client %d, ending transaction %d: %v", clientIndex, i, err)
			}
		}
		if clientIndex == 0 {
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
		t.Errorf("the replaced client was not fenced: %v", err)
	}
	wantCommittedValues(ctx, t, bootstrap, "in", want)
}

// wantCommittedValues checks that a topic contains each value the given number of times, and no other value.
func wantCommittedValues(ctx context.Context, t *testing.T, bootstrap []string, topic string, want map[string]int) {
	t.Helper()
	c := clientOf(t, bootstrap, kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(100*time.Millisecond))
	left, last := maps.Clone(want), time.Now()
	for len(left) > 0 || time.Since(last) < 300*time.Millisecond { // Keep reading for a moment to detect extra records.
		poll, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
		fetches := c.PollFetches(poll)
		cancel()
		if ctx.Err() != nil {
			t.Fatalf("%s: missing records: %v", topic, slices.Sorted(maps.Keys(left)))
		}
		fetches.EachRecord(func(r *kgo.Record) {
			last = time.Now()
			value := string(r.Value)
			if left[value] == 0 {
				t.Fatalf("%s-%d has %q at %d, which is uncommitted or a duplicate", topic, r.Partition, value, r.Offset)
			}
			if left[value]--; left[value] == 0 {
				delete(left, value)
			}
		})
	}
}

// copyExactlyOnce runs group members that consume numbered records, produce each to another topic, and commit the
// records and the offsets in one transaction. It calls onProgress with the number of records copied so far.
func copyExactlyOnce(t *testing.T, bootstrap []string, members int, onProgress func(done int)) {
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
	copied := make(chan int, records)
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
				again = copyInSession(run, t, s, copied)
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
		case n := <-copied:
			done += n
			onProgress(done)
		case <-ctx.Done():
			t.Fatalf("%d of %d records were copied", done, records)
		}
	}
	wantCommittedValues(ctx, t, bootstrap, "out", want)
}

// copyInSession copies the records that a session consumes, and reports whether a new session must take over. That
// happens because franz-go abandons a transaction when it sends FindCoordinator to a broker that was just killed, and
// picks the same broker for its retry. It then does not know whether the transaction committed.
func copyInSession(ctx context.Context, t *testing.T, s *kgo.GroupTransactSession, copied chan<- int) (again bool) {
	for ctx.Err() == nil {
		fetches := s.PollRecords(ctx, 20)
		if fetches.NumRecords() == 0 {
			continue
		}
		if err := s.Begin(); err != nil {
			t.Errorf("beginning a transaction: %v", err)
			return false
		}
		failed := kgo.AbortingFirstErrPromise(s.Client())
		fetches.EachRecord(func(r *kgo.Record) {
			s.Produce(ctx, &kgo.Record{Topic: "out", Value: r.Value}, failed.Promise())
		})
		committed, err := s.End(ctx, failed.Err() == nil)
		if rejected, ok := errors.AsType[*net.OpError](err); ok && rejected.Op == "dial" {
			t.Logf("the client abandoned a transaction: %v", err)
			// If it did not commit, another transaction copies the records, and the test waits for them.
			copied <- fetches.NumRecords()
			return ctx.Err() == nil
		}
		if err != nil && ctx.Err() == nil {
			t.Errorf("ending a transaction: %v", err)
			return false
		}
		if committed {
			copied <- fetches.NumRecords()
		}
	}
	return false
}

const transactionsTool = "org.apache.kafka.tools.TransactionsCommand"

// TestOutsideJavaTransactionTools runs every kafka-transactions.sh command against an open transaction and a hanging
// one.
func TestOutsideJavaTransactionTools(t *testing.T) {
	need.Long(t)
	t.Parallel()
	n := start(t, "transaction.partition.verification.enable=false")
	createTopic(t, client(t, n), "in", 1)
	ctx := deadline(t, 3*time.Minute)
	setTransactionVersion(t, n.address, 1) // Transactions cannot hang with transaction.version 2.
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
		t.Error("the terminated transaction was committed")
	}
	produceHangingRecord(ctx, t, n)
	tools.says(0, []string{`Topic\s+Partition\s+ProducerId.*`, `in\s+0\s+77\s+0\s+-1\s+2\s+\d+\s+\d+\s*`}, transactionsTool, "find-hanging", "--broker-id", "1")
	tools.says(0, nil, transactionsTool, "abort", "--topic", "in", "--partition", "0", "--start-offset", "2")
	wantCommittedValues(ctx, t, []string{n.address}, "in", nil)
	if got := n.scrape("/metrics")["odradek_transactional_ids"]; got != 1 {
		t.Errorf("the node coordinates %v transactional IDs, want 1", got)
	}
}

// produceHangingRecord produces an hour-old record of a transaction that no coordinator knows.
func produceHangingRecord(ctx context.Context, t *testing.T, n *node) {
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
		t.Fatalf("the late record was rejected: %d", code)
	}
}
