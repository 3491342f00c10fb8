package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"odradek/bench/measure"
	"odradek/bench/transactions"
)

func transactionsCommand() *cobra.Command {
	var dir, kafkaDir string
	p := transactions.Plan{}
	cmd := &cobra.Command{
		Use:   "transactions",
		Short: "Measure transaction throughput and latency",
		Long: `Measure transactions with the same client against each broker in turn. The idle broker is suspended
with SIGSTOP. Odradek runs with fsync. With --kafka, Apache Kafka runs both with an fsync for every
message and with its default of no fsync.

The command prints the median of the rounds for these workloads:
  - Transactions per second for one producer and for --producers. Each producer has its own
    transactional ID and partition, and commits one transaction at a time.
  - A consume-transform-produce pipeline. Latency runs from a record's scheduled send time until a
    read_committed consumer receives the output.
  - Non-transactional records from one synchronous producer, as a baseline.`,
		Args: oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if p.Producers < 2 || len(p.Records) == 0 || slices.Min(p.Records) < 1 || p.Size < 1 || p.Rate < 1 || p.Rounds < 1 || p.Length <= 0 || p.Warm < 0 {
				return usageError{fmt.Errorf("--producers must be at least 2, --warm must not be negative, and the "+
					"other values must be positive; got --producers %d, --records %v, --size %d, --rate %d, --rounds "+
					"%d, --warm %v, --length %v", p.Producers, p.Records, p.Size, p.Rate, p.Rounds, p.Warm, p.Length)}
			}
			return compareTransactions(cmd.Context(), dir, kafkaDir, &p, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	f := cmd.Flags()
	f.StringVar(&dir, "dir", "",
		"directory for broker data, on the disk that you want to measure\n(default: a temporary directory)")
	f.StringVar(&kafkaDir, "kafka", "",
		"also benchmark the Apache Kafka installation in this directory\n(download it with scripts/kafka-jars)")
	f.IntVar(&p.Producers, "producers", 16, "number of concurrent transactional producers")
	f.IntSliceVar(&p.Records, "records", []int{1, 10, 100},
		"numbers of records per transaction; the benchmark runs one workload\nfor each number")
	f.IntVar(&p.Size, "size", 100, "record size in bytes")
	f.IntVar(&p.Rate, "rate", 1000, "input rate of the consume-transform-produce workload, in records\nper second")
	f.IntVar(&p.Rounds, "rounds", 3, "how many times to measure each workload on each broker")
	f.DurationVar(&p.Warm, "warm", 20*time.Second,
		"how long to run a warm-up load on each broker before the\nfirst round")
	f.DurationVar(&p.Length, "length", 3*time.Second, "duration of each measurement")
	return cmd
}

// suspendSettings keeps the controller from fencing a broker while the benchmark has it suspended.
const suspendSettings = "broker.session.timeout.ms=3600000"

func compareTransactions(
	ctx context.Context, dir, kafkaDir string, p *transactions.Plan, out, messages io.Writer,
) error {
	factory, cleanup, err := newBrokerFactory(ctx, dir, kafkaDir)
	defer cleanup()
	if err != nil {
		return err
	}
	entrants := []*transactions.Entrant{{Name: "odradek, fsync", Broker: factory.node(suspendSettings)}}
	if factory.classpath != "" {
		entrants = append(entrants, &transactions.Entrant{Name: "Apache Kafka, fsync",
			Broker: factory.kafka(suspendSettings, "log.flush.interval.messages=1")},
			&transactions.Entrant{Name: "Apache Kafka, no fsync (default)", Broker: factory.kafka(suspendSettings)})
	}
	figures, err := transactions.Race(ctx, entrants, p, messages)
	if err != nil {
		return err
	}
	return printTransactions(entrants, figures, p, out)
}

// printTransactions prints the medians over all repetitions. The speed-up is computed per repetition: Odradek's
// throughput divided by the other broker's or, for the pipeline, the other broker's latency divided by Odradek's.
func printTransactions(
	entrants []*transactions.Entrant, figures [][][]transactions.Figures, p *transactions.Plan, out io.Writer,
) error {
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	median := func(runs []transactions.Figures, value func(int) float64) float64 {
		values := make([]float64, len(runs))
		for i := range runs {
			values[i] = value(i)
		}
		return measure.Bootstrap(values).Median
	}
	fmt.Fprintln(table, "producers × records\t\ttransactions/s\tOdradek speed-up\tp50\tp99\tCPU per transaction")
	for i, c := range p.Cells() {
		odradek := figures[i][0]
		for brokerIndex, e := range entrants {
			runs := figures[i][brokerIndex]
			p50 := median(runs, func(r int) float64 { return runs[r].P50.Seconds() * 1000 })
			p99 := medianP99(runs)
			if c.Producers == 0 {
				fmt.Fprintf(table, "pipeline, %d records/s\t%s\t\t%.1f\t%.2f ms\t%s\t\n", p.Rate, e.Name,
					median(runs, func(r int) float64 { return float64(runs[r].P50) / float64(odradek[r].P50) }), p50,
					p99)
				continue
			}
			load := fmt.Sprintf("%d × %d", c.Producers, c.Records)
			if c.Records == 0 {
				load = "non-transactional record"
			}
			fmt.Fprintf(table, "%s\t%s\t%.0f\t%.1f\t%.2f ms\t%s\t%.2f ms\n", load, e.Name,
				median(runs, func(r int) float64 { return runs[r].PerSecond }),
				median(runs, func(r int) float64 { return odradek[r].PerSecond / runs[r].PerSecond }), p50, p99,
				median(runs, func(r int) float64 { return runs[r].CPU.Seconds() * 1000 }))
		}
	}
	return table.Flush()
}

// medianP99 formats the median p99 latency of the repetitions, unless one had too few transactions to have a p99.
func medianP99(rounds []transactions.Figures) string {
	var ms []float64
	for _, f := range rounds {
		if f.P99 == 0 {
			return "too few samples"
		}
		ms = append(ms, f.P99.Seconds()*1000)
	}
	return fmt.Sprintf("%.2f ms", measure.Bootstrap(ms).Median)
}
