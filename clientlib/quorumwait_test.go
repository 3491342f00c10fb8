package clientlib

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/internal/testkit/testcluster"
)

// Without a controller, a broker holds each DescribeQuorum for two seconds. Other requests must not wait for that.
func TestDescribeQuorumDelaysNoOtherRequest(t *testing.T) {
	cluster := testcluster.InProcess(t, testcluster.Config{Nodes: 2, Voters: []int{1},
		Settings: []string{"controlled.shutdown.enable=false"}})
	c, err := New(Config{Bootstrap: cluster.Node(2).Address()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	describe := func() {
		t.Helper()
		if _, err := c.Admin().Configs(ctx, BrokerResource(2)); err != nil {
			t.Fatal(err)
		}
	}
	describe()
	if err := cluster.Node(1).Stop(); err != nil {
		t.Fatal(err)
	}
	quorum := &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{Topic: metadataLog,
		Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}}
	c.mu.Lock()
	for range 15 { // together they take longer than ctx allows
		c.machine.Do(c.now(), proto.Operation{Request: quorum, Target: proto.Broker(2), MaxVersion: -1,
			Timeout: int64(time.Minute)})
	}
	c.carryOut()
	c.mu.Unlock()
	describe()
}
