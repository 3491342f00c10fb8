package comparison

import (
	"context"
	"time"

	"odradek/bench/cell"
)

// These cells omit Kafka with fsync, which their loads overload.
var (
	withoutKafkaFsync = []Entrant{Durable, KafkaDefault, Relaxed}
	againstDefault    = []pair{uneven, bothRelaxed}
	relaxedOnce       = map[Entrant]int{Relaxed: 1}
)

// others are shapes in which claims of other systems broke, and other people's tools and clients.
func others() []*Cell {
	keyed := &Cell{Name: "shape/50-keyed", About: "50 producers with keyed records, 16K batches, linger 5 ms, 16 " +
		"partitions, 50 000 records/s of 1 KB", Nodes: 1, Entrants: withoutKafkaFsync, Rounds: 2,
		Length: latencyLength, Fewer: relaxedOnce,
		Load: kilobyte(func(c *cell.Cell) {
			c.Mode, c.Keys, c.Producers, c.Partitions, c.Linger, c.Rate = cell.Client, true, 50, 16, 5*time.Millisecond, 50_000
		})}
	for _, m := range []string{"ack_p50", "ack_p99", "ack_p999"} {
		keyed.Questions = append(keyed.Questions, told(m, "ms", true, againstDefault...)...)
	}
	keyed.Questions = append(keyed.Questions, told("cpu_per_gb", "s/GB", true, againstDefault...)...)
	out := []*Cell{keyed,
		shape("shape/retention",
			"50 000 records/s of 1 KB to a topic at its retention limit, so segments are deleted continuously",
			50_000, retention, "ack_p50", "ack_p99", "ack_p999"),
		shape("shape/drain", "20 000 records/s of 1 KB while 4 consumers read a backlog",
			20_000, drain, "ack_p50", "ack_p99", "ack_p999")}
	out[2].Questions = append(out[2].Questions, told("drained", "MB/s", false, againstDefault...)...)
	out[1].Length, out[1].Rolls = retentionLength, true
	return append(out, tools()...)
}

// tools returns the cells that run the performance tools of Kafka and librdkafka.
func tools() []*Cell {
	latency := append(told("tool_avg", "ms", true, uneven), told("tool_p99", "ms", true, uneven)...)
	costs := func(pairs ...pair) []Question {
		return append(told("records_rate", "records/s", false, pairs...), told("cpu_per_gb", "s/GB", true, pairs...)...)
	}
	return []*Cell{
		{Name: "tool/producer-perf", About: "kafka-producer-perf-test in a new JVM: 1 KB records, default settings",
			Nodes: 1, Entrants: withoutKafkaFsync, Rounds: 3, Fewer: relaxedOnce, Around: 10 * time.Second,
			Do: producerPerf, Questions: append(costs(againstDefault...), latency...)},
		{Name: "tool/producer-perf-throttled", About: "kafka-producer-perf-test in a new JVM, at 10 000 records/s",
			Nodes: 1, Entrants: []Entrant{Durable, KafkaDefault}, Rounds: 3, Rate: 10_000, Around: 6 * time.Second,
			Do: producerPerf, Questions: latency},
		{Name: "tool/consumer-perf", About: "kafka-consumer-perf-test, excluding the time to join the group",
			Nodes: 1, Entrants: relaxedTwo, Rounds: 2, Around: 5 * time.Second, Do: consumerPerf,
			Questions: costs(bothRelaxed)},
		{Name: "tool/rdkafka-produce", About: "rdkafka_performance -P, not at its defaults: 16K batches, idempotent",
			Nodes: 1, Entrants: withoutKafkaFsync, Rounds: 2, Fewer: relaxedOnce, Around: 8 * time.Second,
			Do: rdkafkaProduce, Questions: costs(againstDefault...)},
		{Name: "tool/rdkafka-consume", About: "rdkafka_performance -C, reading one partition",
			Nodes: 1, Entrants: relaxedTwo, Rounds: 2, Around: time.Second, Do: rdkafkaConsume,
			Questions: costs(bothRelaxed)},
	}
}

// shape is a cell that asks for latencies.
func shape(name, about string, rate float64, do func(context.Context, *Arena, *Cell, Entrant) (Values, error),
	metrics ...string) *Cell {
	c := &Cell{Name: name, About: about, Nodes: 1, Entrants: withoutKafkaFsync, Do: do, Rounds: 2,
		Length: latencyLength, Rate: rate, Around: 2 * time.Second, Fewer: relaxedOnce}
	for _, m := range metrics {
		c.Questions = append(c.Questions, told(m, "ms", true, againstDefault...)...)
	}
	return c
}
