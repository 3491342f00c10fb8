package tier

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"odradek/bench/measure"
	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/internal/testkit/testcluster"
)

const (
	hangTimeout = 3 * time.Minute // limits each operation, in case it hangs
	mib         = 1 << 20
)

// These are the metric series that the benchmark reads.
const (
	puts       = `odradek_tier_requests_total{result="ok",verb="put"}`
	uploaded   = `odradek_tier_bytes_total{direction="upload"}`
	downloaded = `odradek_tier_bytes_total{direction="download"}`
	perBroker  = "kafka_server_brokertopicmetrics_"
	bytesIn    = perBroker + "bytesin_total "
	copied     = perBroker + "remotecopybytes_total "
	segments   = perBroker + "remotecopyrequests_total "
	lag        = perBroker + "remotecopylagsegments "
)

// These are the topic configurations that the benchmark uses.
const (
	tiered              = "remote.storage.enable=true"
	shortLocalRetention = "local.retention.bytes=1"
)

// withBackup enables backup with a long interval, so that restore points are created only on request.
var withBackup = []string{"backup.enable=true", "backup.interval.ms=86400000"}

// defaultIntervals restores the default task intervals, so that periodic work does not distort the measurements.
var defaultIntervals = []string{"remote.log.manager.task.interval.ms=30000", "log.retention.check.interval.ms=300000"}

// cluster is a set of nodes with their own prefix in the store, and a client with a producer. Its methods do nothing
// after the first failure, which err holds.
type cluster struct {
	nodes    testcluster.Cluster
	dir, url string
	client   *clientlib.Client
	producer *clientlib.Producer
	err      error
}

func (b *bench) start(ctx context.Context, nodes int, settings ...string) *cluster {
	b.started++
	name := fmt.Sprint("cluster", b.started)
	c := &cluster{dir: filepath.Join(b.Dir, name), url: b.url(name)}
	b.clusters = append(b.clusters, c)
	settings = slices.Concat([]string{"tier.url=" + c.url, "remote.log.storage.system.enable=true",
		"remote.log.manager.task.interval.ms=100", "log.retention.check.interval.ms=100", "log.initial.task.delay.ms=0",
		"offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3"}, settings)
	c.nodes, c.err = testcluster.Processes(b.Binary, testcluster.Config{Nodes: nodes, Dir: filepath.Join(c.dir, "data"),
		Path:     testcluster.ByCores,
		Settings: settings})
	c.do(func() error { return c.nodes.Start(ctx, hangTimeout) })
	c.do(func() (err error) {
		if c.client, err = c.connect(); err == nil {
			c.producer, err = c.client.NewProducer(clientlib.ProducerConfig{BatchSize: 64 << 10})
		}
		return err
	})
	return c
}

// removeClusters stops and deletes all clusters, and returns their errors.
func (b *bench) removeClusters() (err error) {
	for _, c := range b.clusters {
		if c.client != nil {
			c.client.Close()
		}
		c.nodes.Kill()
		err = errors.Join(err, c.err, os.RemoveAll(c.dir))
	}
	b.clusters = nil
	return err
}

func (c *cluster) do(step func() error) {
	if c.err == nil {
		c.err = step()
	}
}

func (c *cluster) connect() (*clientlib.Client, error) {
	return clientlib.New(clientlib.Config{Bootstrap: c.nodes[0].Clients, Timeout: hangTimeout})
}

// command runs a command of the binary against the cluster.
func (c *cluster) command(ctx context.Context, args ...string) {
	c.do(func() error {
		ctx, cancel := context.WithTimeout(ctx, hangTimeout)
		defer cancel()
		cmd := exec.CommandContext(ctx, c.nodes[0].Binary, append(args, "--bootstrap", c.nodes[0].Clients)...)
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("odradek %s: %w: %s", strings.Join(args, " "), err, out)
		}
		return nil
	})
}

// create creates a topic with one replica and configurations in the form key=value.
func (c *cluster) create(ctx context.Context, topic string, partitions int, configs ...string) {
	args := []string{"topic", "create", topic, "-p", fmt.Sprint(partitions), "-r", "1", "--timeout",
		hangTimeout.String()}
	for _, config := range configs {
		args = append(args, "-c", config)
	}
	c.command(ctx, args...)
}

// write produces count random records of the given size, round-robin over the partitions, and waits for their
// acknowledgements.
func (c *cluster) write(ctx context.Context, topic string, partitions, count, size int) {
	value := make([]byte, size)
	_, _ = rand.Read(value) // it never fails
	var failure atomic.Pointer[error]
	done := func(_ clientlib.Sent, err error) {
		if err != nil {
			failure.Store(new(err))
		}
	}
	for i := 0; i < count && c.err == nil; i++ {
		c.err = c.producer.Produce(ctx, &clientlib.Message{Topic: topic, Partition: new(int32(i % partitions)),
			Value: value}, done)
	}
	c.do(func() error { return c.producer.Flush(ctx) })
	if err := failure.Load(); err != nil {
		c.err = *err
	}
}

// read consumes the first count records of a partition, and returns the bytes of their values.
func (c *cluster) read(ctx context.Context, topic string, partition, count int) (bytes int, err error) {
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	client, err := c.connect()
	if err != nil {
		return 0, err
	}
	defer client.Close()
	consumer, err := client.NewConsumer(clientlib.ConsumerConfig{Reset: proto.ResetNone})
	if err == nil {
		consumer.Assign(topic, int32(partition), proto.At(0))
	}
	for err == nil && count > 0 {
		var records []clientlib.Consumed
		records, err = consumer.Poll(ctx)
		for i := range records {
			bytes += len(records[i].Value)
		}
		count -= len(records)
	}
	return bytes, err
}

// scrape reads an admin page from every node, and returns the number at the end of each line that begins with prefix.
func (c *cluster) scrape(ctx context.Context, path, prefix string) (all []float64) {
	for _, n := range c.nodes {
		c.do(func() error {
			_, page, err := n.Get(ctx, path)
			for line := range strings.Lines(page) {
				if fields := strings.Fields(line); err == nil && strings.HasPrefix(line, prefix) {
					var value float64
					value, err = strconv.ParseFloat(fields[len(fields)-1], 64)
					all = append(all, value)
				}
			}
			return err
		})
	}
	if c.err == nil && len(all) == 0 {
		c.err = fmt.Errorf("no node reports %s at %s", prefix, path)
	}
	return all
}

// sum adds up the series that begin with prefix, over all nodes.
func (c *cluster) sum(ctx context.Context, prefix string) (sum float64) {
	for _, value := range c.scrape(ctx, "/metrics", prefix) {
		sum += value
	}
	return sum
}

// cpu returns the CPU seconds that the first node has used.
func (c *cluster) cpu() (seconds float64) {
	c.do(func() error {
		usage, err := measure.ProcessUsage(c.nodes[0].PID())
		seconds = usage.CPU.Seconds()
		return err
	})
	return seconds
}

// await polls until a condition holds.
func (c *cluster) await(ctx context.Context, what string, holds func() bool) {
	for end := time.Now().Add(hangTimeout); c.err == nil && !holds(); time.Sleep(50 * time.Millisecond) {
		if c.err == nil && (ctx.Err() != nil || time.Now().After(end)) {
			c.err = errors.Join(fmt.Errorf("waiting until %s", what), ctx.Err())
		}
	}
}

// awaitUploads waits until all closed segments are stored.
func (c *cluster) awaitUploads(ctx context.Context) {
	c.await(ctx, "all closed segments are uploaded", func() bool { return c.sum(ctx, lag) == 0 })
}

// awaitOneSegment waits until a partition has only its active segment on the first node's disk. It costs the node no
// CPU time.
func (c *cluster) awaitOneSegment(ctx context.Context, topic string, partition int) {
	c.await(ctx, "the local segments of "+topic+" are deleted", func() bool {
		files, _ := filepath.Glob(filepath.Join(c.nodes[0].Data, fmt.Sprint(topic, "-", partition), "*.log"))
		return len(files) == 1
	})
}
