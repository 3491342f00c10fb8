package main

import (
	"bytes"
	"flag"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"odradek/bench/cell"
	"odradek/bench/driver"
	"odradek/bench/kafka"
	"odradek/bench/measure"
	"odradek/bench/payload"
	"odradek/bench/report"
	"odradek/bench/run"
	"odradek/bench/target"
	"odradek/internal/testkit/need"
)

var kafkaDir = flag.String("kafka", "", "directory that scripts/kafka-jars filled; enables the test with real clients")

const (
	ratioTolerance = 0.1 // the share by which a client's compression ratio may differ from the sweep's
	// A producer prefers a codec to another if it is faster by clearLead. The other producer must then not measure the
	// reverse order by more than noiseLead.
	clearLead = 1.5
	noiseLead = 1.1

	clientRounds = 3
	sweepWarmup  = 100 * time.Millisecond
	sweepLength  = 500 * time.Millisecond
	clientCopies = 10 // how many times a real client sends the set of records
)

// codecResult is what one producer achieves with one codec.
type codecResult struct {
	throughput float64 // MB/s
	cpuPerGB   float64 // seconds
	ratio      float64 // bytes of values per byte in the log
}

// TestSweepAgreesWithRealClients sends the sweep's default records with its own producer, with kcat (librdkafka) and
// with the Java producer. It compares the order of the codecs by throughput and by CPU time, and their compression
// ratios.
func TestSweepAgreesWithRealClients(t *testing.T) {
	need.Long(t)
	if *kafkaDir == "" {
		t.Skip("needs an idle machine; run it with scripts/test sweep-clients")
	}
	p := startProducers(t)
	best := map[string]map[string]codecResult{"sweep": {}, "kcat": {}, "Java": {}}
	keepBest := func(producer, codec string, r codecResult) { // other programs can only make a run worse
		if earlier, ok := best[producer][codec]; ok {
			r.throughput, r.cpuPerGB = max(r.throughput, earlier.throughput), min(r.cpuPerGB, earlier.cpuPerGB)
		}
		best[producer][codec] = r
	}
	for range clientRounds {
		for _, codec := range cell.Codecs() {
			own := p.sweep(codec)
			keepBest("sweep", codec, own)
			keepBest("kcat", codec, p.kcat(codec))
			keepBest("Java", codec, p.java(codec, own.ratio, p.cell.Partitions))
		}
	}
	// When a batch is full, Java also sends the partial batches of other partitions. One partition keeps them all full.
	for codec, r := range best["Java"] {
		r.ratio = p.java(codec, best["sweep"][codec].ratio, 1).ratio
		best["Java"][codec] = r
	}
	for _, producer := range []string{"sweep", "kcat", "Java"} {
		for _, codec := range cell.Codecs() {
			r := best[producer][codec]
			t.Logf("%-5s %-6s %4.0f MB/s %5.1f CPU-s/GB ratio %.2f", producer, codec, r.throughput, r.cpuPerGB, r.ratio)
		}
		compareCodecs(t, producer, best[producer], best["sweep"])
	}
}

func compareCodecs(t *testing.T, name string, client, sweep map[string]codecResult) {
	t.Helper()
	for _, a := range cell.Codecs() {
		if math.Abs(client[a].ratio/sweep[a].ratio-1) > ratioTolerance {
			t.Errorf("%s has the ratio %.2f with %s, and %.2f in the sweep", a, client[a].ratio, name, sweep[a].ratio)
		}
		for _, b := range cell.Codecs() {
			cpuIsReversed := reversed(client[a].cpuPerGB/client[b].cpuPerGB, sweep[a].cpuPerGB/sweep[b].cpuPerGB)
			if cpuIsReversed && !costAboutTheSame(name, a, b) {
				t.Errorf("%s and the sweep disagree on whether %s needs more CPU time than %s", name, a, b)
			}
			theirs, ours := client[a].throughput/client[b].throughput, sweep[a].throughput/sweep[b].throughput
			hidesGzipCost := b == "gzip" && a != b && (theirs < noiseLead || ours < clearLead)
			if (reversed(theirs, ours) || hidesGzipCost) && !mayDiffer(name, a, b) {
				t.Errorf("%s is %.2f times as fast as %s with %s, and %.2f times in the sweep",
					a, theirs, b, name, ours)
			}
		}
	}
}

// reversed reports whether two measurements of the same quotient contradict each other.
func reversed(x, y float64) bool { return max(x, y) > clearLead && min(x, y) < 1/noiseLead }

// mayDiffer reports whether the report's section "How real clients differ" explains another order of two codecs.
func mayDiffer(client, a, b string) bool {
	pair := []string{a, b}
	if slices.Contains(pair, "gzip") {
		return costAboutTheSame(client, a, b)
	}
	return slices.Contains(pair, "none") // its rank depends on the disk
}

// costAboutTheSame reports whether the client needs about as much CPU time for both codecs.
func costAboutTheSame(client, a, b string) bool {
	return client == "kcat" && min(a, b) == "gzip" && max(a, b) == "zstd"
}

// producers send the same records to one node, in batches of the default cell's size before compression.
type producers struct {
	t       *testing.T
	cell    cell.Cell
	records *payload.Set
	node    *target.Node
	admin   *kafka.Conn
	lines   string // kcat's input file
	jvm     *driver.Process
	topics  int
}

func startProducers(t *testing.T) *producers {
	need.Tool(t, "kcat")
	javac := need.Tool(t, "javac")
	p, dir := &producers{t: t, cell: cell.Default()}, t.TempDir()
	classpath, _, err := target.Classpath(*kafkaDir)
	p.check(err)
	binary, err := target.Build(t.Context(), dir)
	p.check(err)
	p.node = target.NewNode(binary, dir, nil)
	t.Cleanup(func() { _ = p.node.Close() })
	addresses, err := p.node.Bootstrap(t.Context())
	p.check(err)
	p.admin, err = kafka.DialAny(addresses)
	p.check(err)
	t.Cleanup(func() { _ = p.admin.Close() })

	p.records, err = payload.New(p.cell.Payload, p.cell.Record, 1)
	p.check(err)
	var lines, keyed []byte
	for i, value := range p.records.Values {
		lines = append(append(lines, value...), '\n')
		keyed = append(keyed, slices.Concat(p.records.Keys[i], value)...)
	}
	p.lines = filepath.Join(dir, "lines")
	p.check(os.WriteFile(p.lines, bytes.Repeat(lines, clientCopies), 0o600))
	p.check(os.WriteFile(filepath.Join(dir, "keyed"), keyed, 0o600))

	const sources = "../internal/e2e/producers/"
	p.execute(exec.Command(javac, "-proc:none", "-cp", classpath, "-d", dir, sources+"JavaProducer.java",
		sources+"JavaConsumer.java"))
	p.jvm, err = driver.Start(exec.Command("java", fmt.Sprint("-Dvalue.bytes=", p.cell.Record), "-cp",
		classpath+":"+dir, "JavaProducer", filepath.Join(dir, "keyed")))
	p.check(err)
	t.Cleanup(func() { _ = p.jvm.Close() })
	for _, codec := range cell.Codecs() { // warms up the JIT compiler
		p.java(codec, 1, p.cell.Partitions)
	}
	return p
}

func (p *producers) check(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *producers) execute(cmd *exec.Cmd) {
	p.t.Helper()
	if out, err := cmd.CombinedOutput(); err != nil {
		p.t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

func (p *producers) sweep(codec string) codecResult {
	c := p.cell
	c.Mode, c.Codec = cell.Client, codec
	r := run.One(p.t.Context(), &run.Options{Target: p.node, Records: p.records, Uncalibrated: true, ClientCPU: true,
		Plan: run.Plan{Warmup: sweepWarmup, Length: sweepLength}}, c, 0)
	if r.Error != "" {
		p.t.Fatal(r.Error)
	}
	v, err := report.Values(r)
	p.check(err)
	return codecResult{v["throughput"], v["producer_cpu_per_gb"], float64(c.Record) / v["disk_per_record"]}
}

// topicFiller runs a client, and returns its record count, its records per second and its CPU time.
type topicFiller func(topic string) (records int64, rate float64, cpu time.Duration)

// onTopic lets a client fill a new topic.
func (p *producers) onTopic(partitions int, client topicFiller) codecResult {
	p.topics++
	topic := fmt.Sprint("clients-", p.topics)
	p.check(p.admin.CreateTopic(topic, partitions, 1, nil))
	_, err := p.admin.Leaders(topic, partitions)
	p.check(err)
	records, rate, cpu := client(topic)
	stored, err := p.admin.LogBytes(topic)
	p.check(err)
	p.check(p.admin.DeleteTopic(topic))
	size := float64(p.cell.Record)
	values := size * float64(records)
	return codecResult{rate * size / 1e6, cpu.Seconds() / (values / 1e9), values / float64(stored)}
}

func (p *producers) kcat(codec string) codecResult {
	return p.onTopic(p.cell.Partitions, func(topic string) (int64, float64, time.Duration) {
		cmd := exec.Command("kcat", "-P", "-b", p.node.Address(), "-t", topic, "-X", "acks=all",
			"-X", "compression.type="+codec, "-X", fmt.Sprint("batch.size=", p.cell.Batch), "-l", p.lines)
		start := time.Now()
		p.execute(cmd)
		records := int64(clientCopies * len(p.records.Values))
		cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		return records, float64(records) / time.Since(start).Seconds(), cpu
	})
}

// java converts the batch size with the expected ratio, because Java applies batch.size after compression.
func (p *producers) java(codec string, ratio float64, partitions int) codecResult {
	batch := min(p.cell.Batch, int(float64(p.cell.Batch)/ratio)+p.cell.Record)
	return p.onTopic(partitions, func(topic string) (int64, float64, time.Duration) {
		before, err := measure.ProcessUsage(p.jvm.PID())
		p.check(err)
		r, err := p.jvm.Produce(driver.Job{Address: p.node.Address(), Topic: topic, Codec: codec, Batch: batch,
			Records: int64(clientCopies * len(p.records.Values)), Length: time.Minute})
		p.check(err)
		after, err := measure.ProcessUsage(p.jvm.PID())
		p.check(err)
		return r.Records, r.Rate, after.Sub(before).CPU
	})
}
