package verdict

import (
	"cmp"
	"strings"

	"odradek/bench/comparison"
)

// metricLabels maps metric names to their labels in charts.
var metricLabels = map[string]string{
	"records_rate": "records/s", "batches_rate": "requests/s", "throughput": "MB/s", "cpu_per_gb": "CPU per GB",
	"cpu_per_gb_kernel": "broker + kernel CPU/GB",
	"cpu_per_record":    "CPU per record", "ack_p50": "p50", "ack_p99": "p99", "ack_p999": "p99.9",
	"e2e_p50": "p50", "e2e_p99": "p99", "e2e_p999": "p99.9",
	"e2e_p9999": "p99.99", "e2e_max": "maximum", "round_p50": "p50", "round_p99": "p99", "idle": "memory, idle",
	"partitions": "memory, 1 000 partitions",
	"loaded":     "memory, 100 000 records/s", "start": "startup", "start_formatted": "startup with format",
	"recovery": "startup after kill -9", "read": "MB/s read",
	"read_cpu_per_gb": "CPU per GB read", "drained": "backlog MB/s", "on_disk_rate": "records/s until on disk",
	"tool_avg": "average latency", "tool_p99": "p99",
}

// caseLabels maps the names of benchmark cases to their labels in charts. An empty label means that the metric's label
// is enough.
var caseLabels = map[string]string{
	"produce/16Kx1KB": "16 KB batches", "produce/1Mx1KB": "1 MB batches", "produce/16Kx100B": "16 KB batches of 100 B", "unbatched/64": "64 connections",
	"e2e/10Kx1KB": "end to end", "synchronous/p1": "1 partition", "synchronous/p64": "64 partitions", "rounds/p1000": "1 000 partitions", "memory": "", "start": "",
	"catchup/16K": "backlog of 16 KB batches", "catchup/1M": "backlog of 1 MB batches",
	"recovery": "", "three/16Kx1KB": "16 KB batches", "three/1Mx1KB": "1 MB batches",
	"shape/50-keyed": "50 keyed producers", "shape/retention": "retention limit", "shape/drain": "backlog reads",
	"three/synchronous": "one synchronous producer", "checkpoints/p1000": "during checkpoints",
	"rounds/p100": "100 partitions", "e2e/50Kx1KB": "OpenMessaging",
	"tool/producer-perf": "producer-perf-test",
	"tool/consumer-perf": "consumer-perf-test", "tool/rdkafka-consume": "rdkafka -C",
	"tool/rdkafka-produce": "rdkafka -P, not default", "tool/producer-perf-throttled": "throttled perf-test",
}

func caseLabel(cell string) string {
	cell = strings.TrimPrefix(cell, "pinned/")
	if label, known := caseLabels[cell]; known {
		return label
	}
	return clientLabel(cell)
}

func metricLabel(metric string) string { return cmp.Or(metricLabels[metric], metric) }

// caseName returns the name of a case within its section. A user's own report has the name that --cells accepts, and
// the manual has a description.
func (c *Comparison) caseName(cell string) string {
	if c.From.Summary {
		return cmp.Or(caseLabel(cell), cell)
	}
	return cell
}

// metricName is like caseName for a metric, and adds its unit.
func (c *Comparison) metricName(r *Row) string {
	name := r.Metric
	if c.From.Summary {
		name = metricLabel(name)
	}
	if name == r.Unit {
		return name
	}
	return strings.TrimSpace(name + " " + unit(r.Unit))
}

// label describes a result for a reader who sees only the chart: the metric, the workload, and which brokers call
// fsync.
func (r *Row) label() string {
	load, figure := caseLabel(r.Cell), metricLabel(r.Metric)
	out := []string{figure, load, fsyncLabel(r)}
	if load == "" {
		out = []string{figure, out[2]}
	}
	return strings.Join(out, ", ")
}

// fsyncLabel states which of the two brokers call fsync before they acknowledge.
func fsyncLabel(r *Row) string {
	switch {
	case r.Theirs == comparison.KafkaFlushed.String():
		return "both fsync"
	case r.Ours == comparison.Durable.String():
		return "only Odradek fsync"
	}
	return "no fsync"
}

// reportNames are the names that the Markdown report shows for the entrants in stored results.
var reportNames = map[string]string{
	comparison.Durable.String():      "Odradek with fsync",
	comparison.Relaxed.String():      "Odradek without fsync",
	comparison.KafkaFlushed.String(): "Kafka with fsync",
	comparison.KafkaDefault.String(): "Kafka without fsync",
}

// reportName returns the report's name for an entrant. Other baselines, such as sendfile, keep their names.
func reportName(stored string) string { return cmp.Or(reportNames[stored], stored) }

// seriesLabel returns the label of an entrant's line in a chart.
func seriesLabel(e comparison.Entrant) string {
	switch e {
	case comparison.Durable:
		return "Odradek, fsync"
	case comparison.Relaxed:
		return "Odradek, no fsync"
	case comparison.KafkaFlushed:
		return "Kafka, fsync"
	}
	return "Kafka, no fsync"
}
