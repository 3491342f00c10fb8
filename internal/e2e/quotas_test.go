package e2e

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
)

func setQuota(t *testing.T, c *kgo.Client, kind, key string, value float64) {
	t.Helper()
	done, err := kadm.NewClient(c).AlterClientQuotas(t.Context(), []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: kind}}, Ops: []kadm.AlterClientQuotaOp{{Key: key, Value: value}}}})
	if err != nil || done[0].Err != nil {
		t.Fatal(done, err)
	}
}

// wantThrottled checks that the metrics report a client as throttled.
func wantThrottled(t *testing.T, admin, client, kind string) {
	t.Helper()
	resp, err := http.Get("http://" + admin + "/metrics/detail")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	page, _ := io.ReadAll(resp.Body)
	if want := fmt.Sprintf(`odradek_throttled_entity_seconds_total{client_id=%q,kind=%q`, client, kind); !strings.Contains(
		string(page), want) {
		t.Errorf("the metrics lack %s: %s, %.200q", want, resp.Status, page)
	}
}

// Three client libraries keep reading while throttled, although one batch exceeds a second's quota.
func TestThrottledReaders(t *testing.T) {
	t.Parallel()
	const batches, size = 3, 12_000
	n := start(t)
	c := client(t, n, kgo.ProducerBatchCompression(kgo.NoCompression()))
	createTopic(t, c, "t", 1)
	for range batches {
		if err := c.ProduceSync(t.Context(), &kgo.Record{Topic: "t", Value: make([]byte, size)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	setQuota(t, c, "client-id", "consumer_byte_rate", 10_000)
	testReader := func(name string, read func(t *testing.T)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			read(t)
			wantThrottled(t, n.admin, name, "fetch")
		})
	}
	testReader("kgo", func(t *testing.T) {
		c, ctx := client(t, n, kgo.ConsumeTopics("t")), deadline(t, time.Minute)
		for got := 0; got < batches; got += c.PollFetches(ctx).NumRecords() {
			if ctx.Err() != nil {
				t.Fatalf("%d records", got)
			}
		}
	})
	testReader("sarama", func(t *testing.T) {
		consumer, err := sarama.NewConsumer([]string{n.address}, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer consumer.Close()
		p, err := consumer.ConsumePartition("t", 0, sarama.OffsetOldest)
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		until(t, "it has all", func() bool { return len(p.Messages()) == batches })
	})
	testReader("rdkafka", func(t *testing.T) {
		need.Tool(t, "kcat")
		new(securedNode).run(t, "", "012", &program{args: []string{"kcat"}}, "-b", n.address, "-C", "-t", "t", "-e",
			"-q", "-f", "%o")
	})
}

// The controller enforces a client's mutation quota, whichever broker receives the request.
func TestMutationQuota(t *testing.T) {
	t.Parallel()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	cluster, err := brokers.StartCluster(path, dir, brokers.Loopback(3, dir), nil)
	defer cluster.End()
	if err != nil {
		t.Fatal(err)
	}
	c := client(t, &node{address: cluster.Nodes[0].Address})
	setQuota(t, c, "client-id", "controller_mutation_rate", 0.01)
	for i, m := range cluster.Nodes {
		until(t, "the broker knows the quota", func() bool {
			resp, err := kmsg.NewPtrDescribeClientQuotasRequest().RequestWith(t.Context(), c.Broker(m.ID))
			return err == nil && len(resp.Entries) == 1
		})
		req := kmsg.NewPtrCreateTopicsRequest()
		req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: fmt.Sprint("t", i), NumPartitions: 1, ReplicationFactor: 1}}
		resp, err := req.RequestWith(t.Context(), client(t, &node{address: m.Address}).SeedBrokers()[0])
		if err != nil {
			t.Fatal(err)
		}
		if rejected := errors.Is(kerr.ErrorForCode(resp.Topics[0].ErrorCode),
			kerr.ThrottlingQuotaExceeded); rejected != (i > 0) ||
			rejected && resp.ThrottleMillis == 0 {
			t.Errorf("at broker %d: %+v", m.ID, resp)
		}
	}
	wantThrottled(t, cluster.Nodes[2].Place.Admin, "kgo", "mutation")
}

func TestConnectionAndRequestQuotas(t *testing.T) {
	t.Parallel()
	n := start(t)
	c := client(t, n)
	setQuota(t, c, "client-id", "request_percentage", 0.001)
	until(t, "a client over its request quota is throttled", func() bool {
		resp, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), c)
		return err == nil && resp.ThrottleMillis > 0
	})
	setQuota(t, client(t, n, kgo.ClientID("other")), "ip", "connection_creation_rate", 1)
	until(t, "an address that connects too often is rejected", func() bool {
		if conn, err := net.Dial("tcp", n.address); err == nil {
			conn.Close()
		}
		return strings.Contains(n.Said(), "connection_creation_rate")
	})
	wantThrottled(t, n.admin, "", "connection")
}
