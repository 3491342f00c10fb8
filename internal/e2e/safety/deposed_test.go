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

// oneTransactionLog gives all transactions one coordinator.
var oneTransactionLog = []string{"transaction.state.log.num.partitions=1",
	"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1"}

// endlessRequests makes a test hang unless pending requests are canceled.
var endlessRequests = []string{"request.timeout.ms=600000", "controller.socket.timeout.ms=600000",
	"controller.quorum.request.timeout.ms=600000", "replica.socket.timeout.ms=600000"}

// transactions is a transactional producer.
type transactions struct {
	t           *testing.T
	client      *kgo.Client
	coordinator *node
}

func (c *cluster) newTransactions() *transactions {
	c.t.Helper()
	x := &transactions{t: c.t, client: c.client(kgo.TransactionalID("app"), kgo.UnknownTopicRetries(-1),
		kgo.RequestTimeoutOverhead(3*time.Second))}
	c.t.Cleanup(x.client.Close)
	eventually(c.t, "transactions have a coordinator", func() bool {
		found := kadm.NewClient(x.client).FindTxnCoordinators(c.t.Context(), "app")["app"]
		x.coordinator = c.nodes[int(found.NodeID)]
		return found.Err == nil && x.coordinator != nil
	})
	return x
}

func (x *transactions) must(what string, do func(context.Context) error) {
	x.t.Helper()
	ctx, cancel := context.WithTimeout(x.t.Context(), hangTimeout)
	defer cancel()
	if err := do(ctx); err != nil {
		x.t.Fatalf("%s: %v", what, err)
	}
}

// write begins a transaction with one record.
func (x *transactions) write(topic string) {
	x.t.Helper()
	x.must("begin", func(context.Context) error { return x.client.BeginTransaction() })
	x.must("produce", func(ctx context.Context) error {
		return x.client.ProduceSync(ctx, &kgo.Record{Topic: topic}).FirstErr()
	})
}

func (x *transactions) commit() {
	x.t.Helper()
	x.must("commit", func(ctx context.Context) error { return x.client.EndTransaction(ctx, kgo.TryCommit) })
}

// awaitStable waits until this broker leads partition 0 with this last stable offset.
func (n *node) awaitStable(topic string, offset int64) {
	n.t.Helper()
	req, p := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopicPartition()
	req.IsolationLevel, p.Timestamp = 1, -1
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
	eventually(n.t, n.Name+" has the transaction's marker", func() bool {
		resp, err := n.request(req)
		return err == nil && resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].Offset >= offset
	})
}

// A marker that waits for a frozen partition leader goes to the new leader.
func TestMarkerLeavesFrozenLeader(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{1}, brokers: []int{2, 3, 4},
		settings: slices.Concat(oneTransactionLog, endlessRequests, []string{"broker.session.timeout.ms=3000"})})
	x := c.newTransactions()
	others := slices.DeleteFunc([]int32{2, 3, 4}, func(id int32) bool { return int(id) == x.coordinator.ID })
	c.createTopic("orders", others...)
	x.write("orders")
	x.commit()
	x.write("orders")
	c.nodes[int(others[0])].freeze()
	x.commit()
	c.nodes[int(others[1])].awaitStable("orders", 4)
	x.coordinator.neverLogged("WriteTxnMarkers request timed out")
}

// A batch that waits for a frozen transaction coordinator is verified by the new one.
func TestVerificationLeavesFrozenCoordinator(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{1}, brokers: []int{2, 3},
		settings: slices.Concat(oneTransactionLog, endlessRequests, []string{"broker.session.timeout.ms=3000",
			"transaction.state.log.replication.factor=2"})})
	x := c.newTransactions()
	leader := c.nodes[5-x.coordinator.ID]
	c.createTopic("orders", int32(leader.ID))
	x.write("orders")
	x.commit()
	leader.awaitStable("orders", 2)
	x.coordinator.freeze()
	x.write("orders")
	leader.neverLogged("AddPartitionsToTxn request timed out")
}

// A broker whose metadata fetch and forwarded request wait for a frozen controller finds the new
// controller, which gets the request.
func TestRequestsLeaveFrozenController(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{1, 2, 3}, brokers: []int{4}, settings: endlessRequests})
	broker := c.nodes[4]
	leader, _ := broker.metadataLeader()
	c.nodes[leader].freeze()
	c.createTopic("orders", 4)
	c.produce("orders", "a")
	broker.neverLogged("CreateTopics request timed out")
	broker.neverLogged("Fetch request timed out")
}
