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
	"odradek/bench/shares"
)

func sharesCommand() *cobra.Command {
	var dir, kafkaDir string
	var p shares.Plan
	cmd := &cobra.Command{
		Use:   "shares",
		Short: "Measure share group throughput and the time to the first record",
		Long: `Measure how fast share consumers drain a backlog of 100-byte records in 16 KB batches from two
partitions. Only records with a committed acknowledgement count. Each broker runs with and without
fsync, and is suspended with SIGSTOP while another one is measured.

The command prints the median of the rounds. With --kafka, it also prints Odradek's results divided
by Apache Kafka's, with the lowest and highest round in parentheses.`,
		Args: oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if p.Backlog < shares.MinBacklog || p.Rounds < 1 || p.Length <= 0 || p.Warm < 0 {
				return usageError{fmt.Errorf("--backlog must be at least %d, --rounds and --length must be positive, "+
					"and --warm must not be negative; got --backlog %d, --rounds %d, --length %v, --warm %v",
					shares.MinBacklog, p.Backlog, p.Rounds, p.Length, p.Warm)}
			}
			return compareShares(cmd.Context(), dir, kafkaDir, &p, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	f := cmd.Flags()
	f.StringVar(&dir, "dir", "",
		"directory for broker data, on the disk that you want to measure\n(default: a temporary directory)")
	f.StringVar(&kafkaDir, "kafka", "",
		"also benchmark the Apache Kafka installation in this directory\n(download it with scripts/kafka-jars)")
	f.IntVar(&p.Backlog, "backlog", 1_000_000, "number of records in the topic")
	f.IntVar(&p.Rounds, "rounds", 5, "how many times to measure each workload on each broker")
	f.DurationVar(&p.Warm, "warm", 90*time.Second,
		"how long to warm up each Kafka broker; Odradek gets a\ntwentieth of that")
	f.DurationVar(&p.Length, "length", time.Second, "duration of each measurement")
	return cmd
}

func compareShares(ctx context.Context, dir, kafkaDir string, p *shares.Plan, out, progress io.Writer) error {
	factory, cleanup, err := newBrokerFactory(ctx, dir, kafkaDir)
	defer cleanup()
	if err != nil {
		return err
	}
	const (
		fsync    = "log.flush.interval.messages=1"
		noFsync  = "log.flush.interval.messages=9223372036854775807"
		replicas = "share.coordinator.state.topic.replication.factor=1"
		minISR   = "share.coordinator.state.topic.min.isr=1"
	)
	all := []*shares.Entrant{{Name: "Odradek, fsync", Broker: factory.node(suspendSettings)},
		{Name: "Odradek, no fsync", Broker: factory.node(suspendSettings, noFsync)}}
	if factory.classpath != "" {
		all = append(all,
			&shares.Entrant{Name: "Kafka, fsync", JVM: true,
				Broker: factory.kafka(suspendSettings, replicas, minISR, fsync)},
			&shares.Entrant{Name: "Kafka, no fsync", JVM: true,
				Broker: factory.kafka(suspendSettings, replicas, minISR)})
	}
	if err := shares.Run(ctx, all, p, progress); err != nil {
		return err
	}
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	printShareResults(table, all)
	if factory.classpath != "" {
		fmt.Fprintln(table, "\nconsumers × records\tfsync\tthroughput ratio\tCPU ratio")
		printShareRatios(table, "both", all[0], all[2])
		printShareRatios(table, "neither", all[1], all[3])
		printShareRatios(table, "only Odradek", all[0], all[3])
	}
	return table.Flush()
}

// shareRatesAndCosts returns the records per second and the broker CPU microseconds per record for each repetition.
func shareRatesAndCosts(samples []shares.Sample) (rates, costs []float64) {
	for _, s := range samples {
		rates = append(rates, float64(s.Records)/s.Took.Seconds())
		costs = append(costs, s.CPU.Seconds()*1e6/float64(s.Records))
	}
	return rates, costs
}

func printShareResults(out io.Writer, all []*shares.Entrant) {
	fmt.Fprintln(out, "consumers × records\tbroker\trecords/s\tCPU per record")
	for _, c := range shares.Cells {
		for _, e := range all {
			rates, costs := shareRatesAndCosts(e.Samples[c])
			fmt.Fprintf(out, "%d × %d\t%s\t%.0f\t%.2f µs\n", c.Consumers, c.Records, e.Name,
				measure.Bootstrap(rates).Median, measure.Bootstrap(costs).Median)
		}
	}
	fmt.Fprintln(out, "\nbroker\tsubscribe to first record")
	for _, e := range all {
		fmt.Fprintf(out, "%s\t%v\n", e.Name, e.FirstRecord.Round(time.Millisecond))
	}
}

func printShareRatios(out io.Writer, fsync string, odradek, kafka *shares.Entrant) {
	ratio := func(a, b []float64) string {
		for i := range a {
			a[i] /= b[i]
		}
		return fmt.Sprintf("%.2f (%.2f to %.2f)", measure.Bootstrap(a).Median, slices.Min(a), slices.Max(a))
	}
	for _, c := range shares.Cells {
		rates, costs := shareRatesAndCosts(odradek.Samples[c])
		kafkaRates, kafkaCosts := shareRatesAndCosts(kafka.Samples[c])
		fmt.Fprintf(out, "%d × %d\t%s\t%s\t%s\n", c.Consumers, c.Records, fsync, ratio(rates, kafkaRates),
			ratio(costs, kafkaCosts))
	}
}
