package e2e

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/e2e/brokers"
)

// TestRollingRestartKeepsProducerState resends a batch after its leader has stopped, as a producer does after a lost
// response. TestRollingRestart covers this case only by chance.
func TestRollingRestartKeepsProducerState(t *testing.T) {
	t.Parallel()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	c, err := brokers.StartCluster(path, dir, brokers.Loopback(3, dir), nil)
	t.Cleanup(c.End)
	if err != nil {
		t.Fatal(err)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	createWhole(t, c, client, "retried")
	batch := produceRequest("retried", -1, func(b *kmsg.RecordBatch) {
		b.ProducerID, b.ProducerEpoch, b.FirstSequence = 1000, 0, 0
	}, time.Now().UnixMilli())

	first, offset := produceToLeader(t, client, batch)
	if err := c.Node(first).Stop(30 * time.Second); err != nil {
		t.Fatal(err)
	}
	if second, again := produceToLeader(t, client, batch); again != offset {
		t.Errorf("broker %d stored the batch at offset %d, and broker %d again at %d", first, offset, second, again)
	}
}

// produceToLeader sends a request for partition 0 until a leader accepts it, and returns that leader and the offset.
func produceToLeader(t *testing.T, client *kgo.Client, req *kmsg.ProduceRequest) (leader int32, offset int64) {
	t.Helper()
	ctx, topic := deadline(t, time.Minute), &req.Topics[0]
	send := func() error {
		all, err := kadm.NewClient(client).ListTopics(ctx, topic.Topic)
		if err != nil {
			return err
		}
		topic.TopicID, leader = all[topic.Topic].ID, all[topic.Topic].Partitions[0].Leader
		resp, err := req.RequestWith(ctx, client.Broker(int(leader)))
		if err != nil {
			return err
		}
		offset = resp.Topics[0].Partitions[0].BaseOffset
		return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
	}
	for err := send(); err != nil; err = send() {
		if ctx.Err() != nil {
			t.Fatalf("no leader accepts the batch: %v", err)
		}
		time.Sleep(20 * time.Millisecond)
	}
	return leader, offset
}
