package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
)

// TestOutsideJavaRack tests follower fetching against two Apache Kafka brokers in different racks. The consumer reads
// from the replica in its rack, and from the leader once that replica is down.
func TestOutsideJavaRack(t *testing.T) {
	need.Long(t)
	t.Parallel()
	classpath := java(t)
	selector := "org.apache.kafka.common.replica.RackAwareReplicaSelector"
	first, second := t.TempDir(), t.TempDir()
	leader, err := brokers.StartKafka(classpath, first, map[string]string{"broker.rack": "a", "replica.selector.class": selector})
	if err != nil {
		t.Fatal(err)
	}
	defer leader.End()
	config, err := os.ReadFile(filepath.Join(first, "server.properties"))
	if err != nil {
		t.Fatal(err)
	}
	voters := regexp.MustCompile(`(?m)^controller\.quorum\.voters=(.*)$`).FindSubmatch(config)
	sameRackBroker, err := brokers.StartKafka(classpath, second, map[string]string{"process.roles": "broker",
		"node.id": "2", "controller.quorum.voters": string(voters[1]), "broker.rack": "b",
		"replica.selector.class": selector})
	if err != nil {
		t.Fatal(err)
	}
	defer sameRackBroker.End()

	c, err := clientlib.New(clientlib.Config{Bootstrap: leader.Address, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	// The second broker takes a while to join.
	for err = fmt.Errorf("not asked"); err != nil; time.Sleep(100 * time.Millisecond) {
		if _, err = c.Admin().CreateTopics(ctx, false, clientlib.NewTopic{Name: "t", Assignment: [][]int32{{1, 2}}}); ctx.Err() != nil {
			t.Fatal(err)
		}
	}
	p, err := c.NewProducer(clientlib.ProducerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	k, err := c.NewConsumer(clientlib.ConsumerConfig{Rack: "b"})
	if err != nil {
		t.Fatal(err)
	}
	k.Assign("t", 0, proto.Earliest())
	roundTripRecord := func(n int) {
		t.Helper()
		if _, err := p.ProduceWait(ctx,
			&clientlib.Message{Topic: "t", Partition: new(int32(0)), Value: fmt.Appendf(nil, "%d", n)}); err != nil {
			t.Fatal(err)
		}
		records, err := k.Poll(ctx)
		if err != nil || len(records) != 1 || string(records[0].Value) != fmt.Sprint(n) {
			t.Fatalf("record %d: %v, %v; waiting for %+v", n, records, err, k.Waiting())
		}
	}
	for n := range 5 {
		roundTripRecord(n)
	}
	sameRackBroker.End()
	for n := range 5 {
		roundTripRecord(5 + n)
	}
}
