package clientlib

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/internal/testkit/testcluster"
)

// startNode runs a node on a directory of the test.
func startNode(t *testing.T, dir, listen string, set ...contract.KeyValue) *testcluster.LocalNode {
	t.Helper()
	settings := []string{"listeners=PLAINTEXT://" + listen}
	for _, kv := range set {
		settings = append(settings, kv.Key+"="+kv.Value)
	}
	return testcluster.InProcess(t, testcluster.Config{Dir: dir, Settings: settings}).Node(1)
}

func stopNode(t *testing.T, n *testcluster.LocalNode) {
	t.Helper()
	if err := n.Stop(); err != nil {
		t.Fatal(err)
	}
}

func address(n *testcluster.LocalNode) string { return n.Address() }

func newClient(t *testing.T, bootstrap string) *Client {
	t.Helper()
	c, err := New(Config{Bootstrap: bootstrap, Timeout: 20 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func createTopic(t *testing.T, c *Client, name string, partitions int32) {
	t.Helper()
	req := kmsg.NewPtrCreateTopicsRequest()
	req.TimeoutMillis = 10_000
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, partitions, 1
	req.Topics = append(req.Topics, topic)
	resp, err := c.Do(context.Background(), Operation{Request: req, Target: proto.Controller()})
	if err != nil {
		t.Fatal(err)
	}
	if code := errcode.Code(resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode); code != errcode.None {
		t.Fatal(code)
	}
}

func latest(topic string, partition int32) *kmsg.ListOffsetsRequest {
	req := kmsg.NewPtrListOffsetsRequest()
	req.ReplicaID = -1
	rt := kmsg.NewListOffsetsRequestTopic()
	rt.Topic = topic
	rp := kmsg.NewListOffsetsRequestTopicPartition()
	rp.Partition, rp.Timestamp, rp.CurrentLeaderEpoch = partition, -1, -1
	rt.Partitions = append(rt.Partitions, rp)
	req.Topics = append(req.Topics, rt)
	return req
}

// Operations find the controller and leaders by themselves, and go on over a restart of the broker.
func TestOperations(t *testing.T) {
	dir := t.TempDir()
	n := startNode(t, dir, "127.0.0.1:0")
	at := address(n)
	c := newClient(t, "127.0.0.1:1,"+at) // the first one answers nothing
	createTopic(t, c, "t", 3)
	ask := func() error {
		resp, err := c.Do(context.Background(), Operation{Request: latest("t", 2), Target: proto.Leader("t", 2)})
		if err == nil && resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].Offset != 0 {
			t.Error("an empty partition has records")
		}
		return err
	}
	if err := ask(); err != nil {
		t.Fatal(err)
	}
	stopNode(t, n)
	restarted := make(chan *testcluster.LocalNode)
	go func() {
		time.Sleep(300 * time.Millisecond)
		restarted <- startNode(t, dir, at)
	}()
	if err := ask(); err != nil {
		t.Errorf("over a restart: %v", err)
	}
	n = <-restarted
	defer stopNode(t, n)
	_, err := c.Do(context.Background(), Operation{Request: latest("t", 3), Target: proto.Leader("t", 3)})
	wantError(t, err, errcode.UnknownTopicOrPartition, nil, "ListOffsets t-3")
	_, err = c.Do(context.Background(), Operation{Request: latest("none", 0), Target: proto.Leader("none", 0)})
	wantError(t, err, errcode.UnknownTopicOrPartition, nil, "ListOffsets none-0")
	_, err = c.Do(context.Background(), Operation{Request: kmsg.NewPtrStopReplicaRequest(), Target: proto.Any()})
	wantError(t, err, errcode.None, proto.ErrUnsupported, at)
	_, err = c.Do(context.Background(), Operation{Request: kmsg.NewPtrMetadataRequest(), Target: proto.Broker(7)})
	wantError(t, err, errcode.None, proto.ErrUnreachable, "not in the cluster metadata")
}

func wantError(t *testing.T, err error, code errcode.Code, cause error, words string) {
	t.Helper()
	var e *proto.Error
	if !errors.As(err, &e) || e.Code != code || cause != nil && !errors.Is(err, cause) || !strings.Contains(err.Error(), words) {
		t.Errorf("%v; want %v or %v, and %q", err, code, cause, words)
	}
}

// What cannot be reached is told with the reason, in the time that the caller has.
func TestUnreachable(t *testing.T) {
	c := newClient(t, "127.0.0.1:1")
	ctx, cancel := context.WithTimeout(context.Background(), 500*time.Millisecond)
	defer cancel()
	_, err := c.Do(ctx, Operation{Request: kmsg.NewPtrMetadataRequest(), Target: proto.Any()})
	if !errors.Is(err, context.DeadlineExceeded) {
		wantError(t, err, errcode.None, proto.ErrUnreachable, "connection refused")
	}
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	c = newClient(t, silent.Addr().String())
	c.timeout = 300 * time.Millisecond
	_, err = c.Do(context.Background(), Operation{Request: kmsg.NewPtrMetadataRequest(), Target: proto.Any()})
	wantError(t, err, errcode.None, proto.ErrTimeout, "Metadata")
	c.Close()
	_, err = c.Do(context.Background(), Operation{Request: kmsg.NewPtrMetadataRequest(), Target: proto.Any()})
	wantError(t, err, errcode.None, proto.ErrClosed, "closed")
	if _, err := New(Config{Bootstrap: "nowhere"}); err == nil || !strings.Contains(err.Error(), "HOST:PORT") {
		t.Errorf("a bootstrap without port: %v", err)
	}
}

func TestConnectionLimitIsNotReportedAsAStoppedBroker(t *testing.T) {
	full, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer full.Close()
	go func() {
		for nc, err := full.Accept(); err == nil; nc, err = full.Accept() {
			_, _ = nc.Read(make([]byte, 1)) // the unread rest of the request causes a reset
			nc.Close()
		}
	}()
	c := newClient(t, full.Addr().String())
	c.timeout = 200 * time.Millisecond
	for range 100 {
		_, err = c.Do(t.Context(), Operation{Request: kmsg.NewPtrMetadataRequest(), Target: proto.Any()})
		if !errors.Is(err, proto.ErrTimeout) { // on a busy machine, the first connection can outlast the timeout
			break
		}
	}
	wantError(t, err, errcode.None, proto.ErrUnreachable, "max.connections")
	if strings.Contains(err.Error(), "is running") {
		t.Errorf("the error suggests that the broker is down: %v", err)
	}
}
