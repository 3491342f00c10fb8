package safety

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// singleTxnCoordinatorSettings give the transaction state topic one partition, so all transactions have the same
// coordinator.
var singleTxnCoordinatorSettings = []string{"transaction.state.log.num.partitions=1",
	"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1"}

// longRequestTimeouts exceed the test's own timeout. A test that uses them passes only if the nodes cancel pending
// requests when the leader changes.
var longRequestTimeouts = []string{"request.timeout.ms=600000", "controller.socket.timeout.ms=600000",
	"controller.quorum.request.timeout.ms=600000", "replica.socket.timeout.ms=600000"}

// txnProducer is a transactional producer.
type txnProducer struct {
	t           *testing.T
	client      *kgo.Client
	coordinator *node
}

func (c *cluster) newTxnProducer() *txnProducer {
	c.t.Helper()
	x := &txnProducer{t: c.t, client: c.client(kgo.TransactionalID("app"), kgo.UnknownTopicRetries(-1),
		kgo.RequestTimeoutOverhead(3*time.Second))}
	c.t.Cleanup(x.client.Close)
	eventually(c.t, "transactions have a coordinator", func() bool {
		found := kadm.NewClient(x.client).FindTxnCoordinators(c.t.Context(), "app")["app"]
		x.coordinator = c.nodes[int(found.NodeID)]
		return found.Err == nil && x.coordinator != nil
	})
	return x
}

func (x *txnProducer) must(what string, do func(context.Context) error) {
	x.t.Helper()
	ctx, cancel := context.WithTimeout(x.t.Context(), hangTimeout)
	defer cancel()
	if err := do(ctx); err != nil {
		x.t.Fatalf("%s: %v", what, err)
	}
}

// beginAndProduce begins a transaction and produces one record in it.
func (x *txnProducer) beginAndProduce(topic string) {
	x.t.Helper()
	x.must("begin", func(context.Context) error { return x.client.BeginTransaction() })
	x.must("produce", func(ctx context.Context) error {
		return x.client.ProduceSync(ctx, &kgo.Record{Topic: topic}).FirstErr()
	})
}

func (x *txnProducer) commit() {
	x.t.Helper()
	x.must("commit", func(ctx context.Context) error { return x.client.EndTransaction(ctx, kgo.TryCommit) })
}

// awaitLastStableOffset waits until this broker leads partition 0 and its last stable offset has reached offset.
func (n *node) awaitLastStableOffset(topic string, offset int64) {
	n.t.Helper()
	req, p := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopicPartition()
	req.IsolationLevel, p.Timestamp = 1, -1
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
	eventually(n.t, n.Name+" has the transaction's marker", func() bool {
		resp, err := n.request(req)
		return err == nil && resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].Offset >= offset
	})
}

// TestMarkerLeavesFrozenLeader suspends a partition leader. The transaction coordinator must resend its pending commit
// marker to the new leader without waiting for a timeout.
func TestMarkerLeavesFrozenLeader(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{1}, brokers: []int{2, 3, 4},
		settings: slices.Concat(singleTxnCoordinatorSettings, longRequestTimeouts,
			[]string{"broker.session.timeout.ms=3000"})})
	x := c.newTxnProducer()
	others := slices.DeleteFunc([]int32{2, 3, 4}, func(id int32) bool { return int(id) == x.coordinator.ID })
	c.createTopic("orders", others...)
	x.beginAndProduce("orders")
	x.commit()
	x.beginAndProduce("orders")
	c.nodes[int(others[0])].freeze()
	x.commit()
	c.nodes[int(others[1])].awaitLastStableOffset("orders", 4)
	x.coordinator.expectNotLogged("WriteTxnMarkers request timed out")
}

// TestVerificationLeavesFrozenCoordinator suspends a transaction coordinator. The partition leader must verify a
// pending transactional batch with the new coordinator without waiting for a timeout.
func TestVerificationLeavesFrozenCoordinator(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{1}, brokers: []int{2, 3},
		settings: slices.Concat(singleTxnCoordinatorSettings, longRequestTimeouts,
			[]string{"broker.session.timeout.ms=3000",
				"transaction.state.log.replication.factor=2"})})
	x := c.newTxnProducer()
	leader := c.nodes[5-x.coordinator.ID]
	c.createTopic("orders", int32(leader.ID))
	x.beginAndProduce("orders")
	x.commit()
	leader.awaitLastStableOffset("orders", 2)
	x.coordinator.freeze()
	x.beginAndProduce("orders")
	leader.expectNotLogged("AddPartitionsToTxn request timed out")
}

// TestRequestsLeaveFrozenController suspends the active controller. A broker must send its metadata fetch and a
// forwarded request to the new controller without waiting for a timeout.
func TestRequestsLeaveFrozenController(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{1, 2, 3}, brokers: []int{4}, settings: longRequestTimeouts})
	broker := c.nodes[4]
	leader, _ := broker.metadataLeader()
	c.nodes[leader].freeze()
	c.createTopic("orders", 4)
	c.produce("orders", "a")
	broker.expectNotLogged("CreateTopics request timed out")
	broker.expectNotLogged("Fetch request timed out")
}
