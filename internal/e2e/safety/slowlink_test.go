package safety

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// metadataLeader returns the quorum's leader and epoch, as this broker's controller reports them.
func (n *node) metadataLeader() (id int, epoch int32) {
	n.t.Helper()
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata",
		Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	eventually(n.t, n.Name+" describes the quorum", func() bool {
		resp, err := n.request(req)
		r, _ := resp.(*kmsg.DescribeQuorumResponse)
		if err != nil || r.ErrorCode != 0 || r.Topics[0].Partitions[0].ErrorCode != 0 {
			return false
		}
		id, epoch = int(r.Topics[0].Partitions[0].LeaderID), r.Topics[0].Partitions[0].LeaderEpoch
		return true
	})
	return id, epoch
}

// addMetadata grows the metadata log by approximately the given number of kilobytes, using one AlterClientQuotas
// request.
func (n *node) addMetadata(kilobytes int) {
	n.t.Helper()
	req := kmsg.NewPtrAlterClientQuotasRequest()
	for i := range kilobytes {
		name := fmt.Sprint(i, strings.Repeat("x", 950))
		req.Entries = append(req.Entries, kmsg.AlterClientQuotasRequestEntry{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id", Name: &name}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1e6}}})
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(n.Clients), kgo.RequestTimeoutOverhead(hangTimeout))
	if err != nil {
		n.t.Fatal(err)
	}
	defer client.Close()
	resp, err := client.SeedBrokers()[0].Request(n.t.Context(), req)
	if err != nil {
		n.t.Fatal("alter client quotas:", err)
	}
	if code := resp.(*kmsg.AlterClientQuotasResponse).Entries[0].ErrorCode; code != 0 {
		n.t.Fatal("alter client quotas: error code", code)
	}
}

// TestSlowLinkReplication limits the bandwidth so that fetching one batch takes longer than the initial request
// timeout. Replication must succeed both for a follower in the ISR and for a follower that is catching up.
func TestSlowLinkReplication(t *testing.T) {
	t.Parallel()
	c, links := newLinkedCluster(t, layout{controllers: []int{1}, brokers: []int{1, 2, 3},
		settings: []string{"broker.session.timeout.ms=6000", "replica.lag.time.max.ms=15000"}})
	c.start(1, 2, 3)
	c.awaitReady(1, 2, 3)
	c.createTopic("orders", 1, 2, 3)
	c.stop(3)
	links[1].broker.rate.Store(300_000)
	value := make([]byte, 900_000)
	_, _ = rand.Read(value)
	c.produce("orders", string(value))
	c.nodes[2].expectNotLogged("Fetch request timed out")
	c.start(3)
	c.nodes[1].awaitISR("orders", 1, 2, 3)
}

// TestSlowLinkHandshake checks that brokers can connect even if all handshakes of a connection together take longer
// than the connection setup timeout.
func TestSlowLinkHandshake(t *testing.T) {
	t.Parallel()
	c, links := newLinkedCluster(t, layout{controllers: []int{1}, brokers: []int{1, 2}})
	for _, n := range c.nodes {
		n.set("listener.security.protocol.map=PLAINTEXT:PLAINTEXT,NODES:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
			"sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.inter.broker.protocol=PLAIN",
			"broker.session.timeout.ms=6000", "min.insync.replicas=2",
			"listener.name.nodes.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule "+
				`required username="node" password="secret" user_node="secret";`)
	}
	links[1].broker.delay.Store(int64(750 * time.Millisecond))
	c.start(1, 2)
	c.awaitReady(1, 2)
	c.createTopic("orders", 1, 2)
	c.nodes[2].awaitLog(`msg="node connected" node=1 lane=fetch`)
	c.produce("orders", "a")
}

// TestSlowLinkMetadata makes a metadata fetch take longer than the followers' fetch timeout and the leader's
// check-quorum timeout. The metadata change must commit without an election, and the forwarded request must not time
// out.
func TestSlowLinkMetadata(t *testing.T) {
	t.Parallel()
	all := []int{1, 2, 3}
	c, links := newLinkedCluster(t, layout{controllers: all, brokers: all,
		settings: []string{"broker.session.timeout.ms=6000", "controller.quorum.fetch.timeout.ms=2500"}})
	c.start(all...)
	c.awaitReady(all...)
	leader, epoch := c.nodes[1].metadataLeader()
	for _, l := range links {
		l.controller.rate.Store(100_000)
	}
	follower := c.nodes[leader%3+1]
	follower.addMetadata(450)
	if _, now := follower.metadataLeader(); now != epoch {
		t.Errorf("the quorum's epoch has changed from %d to %d", epoch, now)
	}
	follower.expectNotLogged("AlterClientQuotas request timed out")
}

// TestSlowLinkSnapshot checks that a new broker can fetch a metadata snapshot even if each chunk takes longer than all
// quorum timeouts.
func TestSlowLinkSnapshot(t *testing.T) {
	t.Parallel()
	c, links := newLinkedCluster(t, layout{controllers: []int{1}, brokers: []int{1, 2},
		settings: []string{"internal.metadata.log.segment.bytes=16384", "metadata.max.retention.bytes=1",
			"metadata.log.max.record.bytes.between.snapshots=1000"}})
	c.start(1)
	c.awaitReady(1)
	c.nodes[1].addMetadata(70)
	c.createTopic("orders", 1)
	c.nodes[1].addMetadata(10)
	eventually(t, "the metadata log's first segment is deleted", func() bool {
		_, err := os.Stat(filepath.Join(c.nodes[1].Data, "__cluster_metadata-0", "00000000000000000000.log"))
		return errors.Is(err, fs.ErrNotExist)
	})
	links[1].controller.rate.Store(20_000)
	c.start(2)
	c.nodes[2].awaitLog("snapshot-fetched")
	c.awaitReady(2)
	c.nodes[2].awaitISR("orders", 1)
}

// TestTimeoutKeys checks that each timeout property controls how long a node waits for a suspended peer.
func TestTimeoutKeys(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{1}, brokers: []int{2, 3}, settings: append([]string{
		"broker.session.timeout.ms=60000", "controller.quorum.fetch.timeout.ms=60000",
		"replica.socket.timeout.ms=1101", "request.timeout.ms=1102", "controller.quorum.request.timeout.ms=1103",
		"controller.socket.timeout.ms=1104", "socket.connection.setup.timeout.ms=505",
		"socket.connection.setup.timeout.max.ms=906"}, singleTxnCoordinatorSettings...)})
	x := c.newTxnProducer()
	other := c.nodes[5-x.coordinator.ID]
	c.createTopic("orders", int32(other.ID), int32(x.coordinator.ID))
	x.beginAndProduce("orders")
	x.commit()
	x.beginAndProduce("orders")
	other.freeze()
	x.commit()
	c.nodes[1].freeze()
	for _, text := range []string{
		"the Fetch request timed out: no data received for 1101 ms",
		"the WriteTxnMarkers request timed out: no data received for 1102 ms",
		"the Fetch request timed out: no data received for 1103 ms",
		"the BrokerHeartbeat request timed out: no data received for 1104 ms",
		"connection attempt timed out after 505 ms", "connection attempt timed out after 906 ms",
	} {
		x.coordinator.awaitLog(text)
	}
}
