package mirrorcheck

import (
	"crypto/rand"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/bench/measure"
	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/mirror"
	"odradek/internal/testkit/testcluster"
)

// The data of the copy rates: random records of 1 KiB, in batches of 16 KiB as Java's producer makes them.
const (
	costRecords = 512 << 10
	costGiB     = float64(costRecords) / (1 << 20)
)

// metric returns the sum of the samples that begin with a text.
func (c *cluster) metric(prefix string) (sum float64) {
	_, page, err := c.nodes[0].Get(c.ctx, "/metrics")
	check(err)
	for line := range strings.Lines(page) {
		if fields := strings.Fields(line); strings.HasPrefix(line, prefix) {
			sum += must(strconv.ParseFloat(fields[len(fields)-1], 64))
		}
	}
	return sum
}

func cpuSeconds(pid int) float64 { return must(measure.ProcessUsage(pid)).CPU.Seconds() }

// cpuPerGiB returns the CPU seconds that a node uses while all data is copied.
func cpuPerGiB(n *testcluster.Node, copyAll func()) float64 {
	before := cpuSeconds(n.PID())
	copyAll()
	return (cpuSeconds(n.PID()) - before) / costGiB
}

func records(c *cluster, admin *kadm.Client, topic string) (sum int64) {
	ends, _ := admin.ListEndOffsets(c.ctx, topic) // the topic may not exist yet
	ends.Each(func(o kadm.ListedOffset) { sum += max(o.Offset, 0) })
	return sum
}

// goal prints a measurement. A scenario that misses a target fails at its end.
func (r *run) goal(what string, got, limit float64) {
	if report("%s: %.3f (target: at most %v)", what, got, limit); got > limit {
		r.missed = append(r.missed, what)
	}
}

func costs(r *run) {
	source := r.odradek("source", 1)
	target := r.odradek("target", 3, "mirror.sync.interval.ms=500", "min.insync.replicas=1")
	source.sh("odradek topic create data -p 1")
	producer := source.client(kgo.DefaultProduceTopic("data"), kgo.ProducerBatchMaxBytes(16<<10),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	for range costRecords {
		value := make([]byte, 1<<10)
		_, _ = rand.Read(value) // it never fails
		producer.Produce(r.ctx, kgo.SliceRecord(value), nil)
	}
	check(producer.Flush(r.ctx))
	target.allow(source)
	admin, before := kadm.NewClient(target.client()), []float64{}
	for _, n := range target.nodes {
		before = append(before, cpuSeconds(n.PID()))
	}
	target.sh("odradek mirror create source --topic data -r 1; odradek mirror status source --wait")
	leader := must(admin.ListTopics(r.ctx, "data"))["data"].Partitions[0].Leader
	copier := (cpuSeconds(target.nodes[leader-1].PID()) - before[leader-1]) / costGiB
	stored := must(admin.DescribeBrokerLogDirs(r.ctx, leader, kadm.TopicsSet{"data": {0: {}}})).Size()
	r.goal("bytes fetched / stored", source.metric("kafka_server_brokertopicmetrics_bytesout_total{")/float64(stored),
		1.02)
	follower := cpuPerGiB(target.nodes[leader%3], func() {
		must(admin.AlterPartitionAssignments(r.ctx, kadm.AlterPartitionAssignmentsReq{"data": {0: {leader,
			leader%3 + 1}}}))
		r.await("the follower is in sync", func() bool {
			return len(must(admin.ListTopics(r.ctx, "data"))["data"].Partitions[0].ISR) == 2
		})
	})
	report("CPU seconds per GiB: %.2f for the mirror's leader, %.2f for a follower", copier, follower)
	r.goal("CPU per GiB / a follower's", copier/follower, 2.5)
	target.nodes.Kill()
	r.goal("CPU per GiB / MirrorMaker 2's", copier/mirrorMaker(source), 0.5)
}

// mirrorMaker returns the CPU seconds per GiB of MirrorMaker 2 and the broker that it writes to. It measures the
// second half of the data, so that the start and most of the JIT compilation do not count.
func mirrorMaker(source *cluster) float64 {
	target := source.odradek("other", 1)
	lines := []string{"clusters=a,b", "a.bootstrap.servers=" + source.bootstrap,
		"b.bootstrap.servers=" + target.bootstrap,
		"a->b.enabled=true", "a->b.topics=data", "emit.heartbeats.enabled=false", "plugin.discovery=service_load",
		"replication.factor=1", "offset.storage.partitions=1", "status.storage.partitions=1"}
	for _, key := range []string{"checkpoints.topic", "heartbeats.topic", "offset-syncs.topic", "offset.storage",
		"status.storage", "config.storage"} {
		lines = append(lines, key+".replication.factor=1")
	}
	p := source.start("mirrormaker", exec.Command("java", "-Xmx1g", "-cp", must(source.env.Classpath(source.ctx,
		"-before")), "org.apache.kafka.connect.mirror.MirrorMaker", source.write("mm2.properties", lines...)))
	defer p.kill()
	admin := kadm.NewClient(target.client())
	at := func(least int64) (copied int64, own, broker float64) {
		for copied < least {
			last := copied
			source.await("MirrorMaker makes progress", func() bool {
				source.sleep(200 * time.Millisecond) // the requests cost the broker CPU time
				copied = records(target, admin, "a.data")
				return copied > last
			})
		}
		return copied, cpuSeconds(p.Process.Pid), cpuSeconds(target.nodes[0].PID())
	}
	half, own0, broker0 := at(costRecords / 2)
	_, own1, broker1 := at(costRecords)
	gib := float64(costRecords-half) / (1 << 20)
	require(gib > costGiB/4, "MirrorMaker was too fast to measure")
	report("CPU seconds per GiB: %.2f for MirrorMaker 2, and %.2f for its target broker", (own1-own0)/gib,
		(broker1-broker0)/gib)
	return (own1 - own0 + broker1 - broker0) / gib
}

// idle measures a mirror without traffic.
func idle(r *run) {
	source, c := r.odradek("source", 1), r.odradek("target", 1, "mirror.sync.interval.ms=1000")
	c.allow(source)
	for i := range 10 {
		source.sh(fmt.Sprintf("odradek topic create idle-%d -p 1000 --timeout 2m", i))
	}
	c.sh("odradek mirror create source --topic 'idle-*'; odradek mirror status source --wait")
	client := must(clientlib.New(clientlib.Config{Bootstrap: c.bootstrap, Timeout: patience}))
	defer client.Close()
	counters := func() (fetches, records, rounds float64) {
		resp := must(client.Do(r.ctx, clientlib.Operation{Target: proto.Any(),
			Request: &mirror.DescribeRequest{}})).(*mirror.DescribeResponse)
		return source.metric(`kafka_network_requestmetrics_totaltimems_count{request="Fetch`), float64(resp.Offset),
			float64(resp.Mirrors[0].Point.Sequence)
	}
	fetches0, records0, rounds0 := counters()
	since := time.Now()
	r.sleep(10 * time.Second)
	fetches1, records1, rounds1 := counters()
	require(rounds1 > rounds0, "no round has ended")
	r.goal("idle fetches per second with 10,000 partitions", (fetches1-fetches0)/time.Since(since).Seconds(), 3)
	r.goal("metadata records per idle round", (records1-records0)/(rounds1-rounds0), 1)
}
