package iceberg

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/bench/measure"
	"odradek/clientlib/schema"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

const (
	// Merges begin with the file of the tenth round, so the measured rounds include them.
	warmUpRounds, measuredRounds, roundRows = 5, 10, 350_000
	smallRounds, smallRoundRows             = 3, 100

	// lowestSpeedUp is below the target of 2, because CPU times vary with the load of the machine.
	lowestSpeedUp = 1.5
)

// TestIcebergCosts compares the broker's writer with Iceberg's Kafka Connect sink. See docs/bench/iceberg.md.
func TestIcebergCosts(t *testing.T) {
	need.Long(t)
	if runtime.GOOS != "linux" {
		t.Skip("reads /proc")
	}
	sink := newPipeline(t, "Connect sink", "off")
	sink.worker = startSink(t, sink.cluster, sink.lake)
	appending := newPipeline(t, "Odradek without maintenance", "schema", "iceberg.maintenance.enable=false")
	merging := newPipeline(t, "Odradek", "schema")
	pipelines := []*pipeline{appending, merging, sink}
	for _, count := range slices.Concat(slices.Repeat([]int{roundRows}, warmUpRounds+measuredRounds),
		slices.Repeat([]int{smallRoundRows}, smallRounds)) {
		values := orders(sink.rows, count)
		for _, p := range pipelines {
			p.runRound(values)
		}
		t.Logf("%d records of %d bytes: %.2f, %.2f and %.2f CPU seconds", count, len(values[count-1]),
			appending.cpu[len(sink.cpu)-1], merging.cpu[len(sink.cpu)-1], sink.cpu[len(sink.cpu)-1])
	}
	for _, p := range pipelines {
		final := p.checkRows()
		uploaded := float64(p.uploadedBytes()) / float64(final)
		files := slices.Sorted(slices.Values(p.written[warmUpRounds+measuredRounds:]))[smallRounds/2]
		t.Logf("%s: %.0f rows per CPU second (%.2f times the sink), %.1f bytes per row, uploaded/final %.2f, "+
			"%d files per small commit", p.name, p.rate(), p.rate()/sink.rate(), float64(final)/float64(p.rows),
			uploaded, files)
		if p != sink && (uploaded > 4 || files > 5) {
			t.Errorf("%s: the limits are 4 for uploaded/final, and 5 files per small commit", p.name)
		}
	}
	if merging.rate() < lowestSpeedUp*sink.rate() {
		t.Errorf("%s must write %v times as many rows per CPU second as the sink", merging.name, lowestSpeedUp)
	}
}

// pipeline is a broker whose topic orders is copied to a table.
type pipeline struct {
	*cluster
	name     string
	lake     *lake
	producer *kgo.Client
	worker   *testcluster.Broker // Kafka Connect; nil if the broker writes the table

	rows    int
	files   map[string]fs.FileInfo // includes deleted files
	cpu     []float64              // seconds, by round
	written []int                  // files, by round
}

func newPipeline(t *testing.T, name, mode string, settings ...string) *pipeline {
	l := fileLake(t)
	// With this interval, only "iceberg status --wait" starts a commit.
	c := startCluster(t, 1, l, append(settings, "iceberg.commit.interval.ms=3600000")...)
	if id := c.register("orders-value", schema.Source{Type: schema.Avro, Text: orderSchema}).ID; id != orderSchemaID {
		t.Fatalf("the schema has the ID %d, want %d", id, orderSchemaID)
	}
	c.run("topic", "create", "orders", "-p", fmt.Sprint(partitions), "-c", "odradek.iceberg.mode="+mode)
	return &pipeline{cluster: c, name: name, lake: l, files: map[string]fs.FileInfo{},
		producer: c.client(kgo.ProducerBatchCompression(kgo.NoCompression()))}
}

// runRound produces the values while the table's writer waits, and then measures the copy.
func (p *pipeline) runRound(values [][]byte) {
	records := make([]*kgo.Record, len(values))
	for i, value := range values {
		records[i] = &kgo.Record{Topic: "orders", Partition: int32(i % partitions), Value: value}
	}
	if p.worker != nil {
		check(p.t, p.worker.Hold())
	}
	check(p.t, p.producer.ProduceSync(p.t.Context(), records...).FirstErr())
	p.rows += len(records)
	before := p.cpuSeconds()
	if p.worker != nil {
		check(p.t, p.worker.Release())
		need.Eventually(p.t, "the sink commits all records", p.sinkIsComplete)
	} else {
		p.run("iceberg", "status", "orders", "--wait")
	}
	p.cpu = append(p.cpu, p.cpuSeconds()-before)
	p.written = append(p.written, p.scanFiles())
}

func (p *pipeline) cpuSeconds() (seconds float64) {
	pids := []int{p.nodes[0].PID()}
	if p.worker != nil {
		pids = append(pids, p.worker.PID())
	}
	for _, pid := range pids {
		usage, err := measure.ProcessUsage(pid)
		check(p.t, err)
		seconds += usage.CPU.Seconds()
	}
	return seconds
}

// rate returns the rows per CPU second of the measured rounds.
func (p *pipeline) rate() float64 {
	var total float64
	for _, seconds := range p.cpu[warmUpRounds:][:measuredRounds] {
		total += seconds
	}
	return measuredRounds * roundRows / total
}

func (p *pipeline) directory() string {
	return strings.TrimPrefix(p.lake.location, "file://") + "/odradek/orders"
}

func (p *pipeline) sinkIsComplete() bool {
	if !p.worker.Running() || strings.Contains(p.worker.Said(), "unrecoverable exception") {
		p.t.Fatal("the sink has failed")
	}
	version, err := os.ReadFile(p.directory() + "/metadata/version-hint.text")
	if os.IsNotExist(err) {
		return false
	}
	check(p.t, err)
	text, err := os.ReadFile(fmt.Sprintf("%s/metadata/v%s.metadata.json", p.directory(), version))
	check(p.t, err)
	type snapshot struct {
		Summary struct {
			Rows int `json:"total-records,string"`
		}
	}
	var metadata struct{ Snapshots []snapshot }
	check(p.t, json.Unmarshal(text, &metadata))
	return slices.ContainsFunc(metadata.Snapshots, func(s snapshot) bool { return s.Summary.Rows >= p.rows })
}

// scanFiles returns the number of files that were created or replaced since the last call.
func (p *pipeline) scanFiles() (written int) {
	check(p.t, filepath.Walk(p.directory(), func(path string, info fs.FileInfo, err error) error {
		if err != nil || info.IsDir() {
			return err
		}
		if old := p.files[path]; old == nil || !old.ModTime().Equal(info.ModTime()) {
			p.files[path] = info
			written++
		}
		return nil
	}))
	return written
}

func (p *pipeline) uploadedBytes() (bytes int64) {
	for path, info := range p.files {
		if filepath.Ext(path) == ".parquet" {
			bytes += info.Size()
		}
	}
	return bytes
}

// checkRows checks that the table has each order once, and returns the size of its current data files.
func (p *pipeline) checkRows() int64 {
	resp, err := pyIceberg.call(p.t, p.lake.request("count", "orders"))
	check(p.t, err)
	if resp.Count != p.rows || resp.Distinct != p.rows {
		p.t.Errorf("%s: the table has %d rows with %d distinct IDs, want %d", p.name, resp.Count, resp.Distinct, p.rows)
	}
	return resp.Bytes
}
