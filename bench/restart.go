package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"odradek/bench/restart"
	"odradek/bench/target"
)

func restartCommand() *cobra.Command {
	var dir, kafkaDir string
	p := restart.Plan{}
	cmd := &cobra.Command{
		Use:   "restart",
		Short: "Measure shutdown and startup times of a broker with a large amount of data",
		Long: `Measure the time of a graceful shutdown, and the startup time after a graceful shutdown and after
kill -9. Startup time runs from process start to the first acknowledged record.`,
		Args: oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if p.Partitions < 1 || p.Rounds < 1 || p.Bytes < 1 || p.Again < 1 {
				const want = "--partitions, --rounds, --bytes and --again must be at least 1; got %d, %d, %d and %d"
				return usageError{fmt.Errorf(want, p.Partitions, p.Rounds, p.Bytes, p.Again)}
			}
			return compareRestarts(cmd.Context(), dir, kafkaDir, &p, cmd.OutOrStdout())
		},
	}
	f := cmd.Flags()
	f.StringVar(&dir, "dir", "",
		"directory for broker data, on the disk that you want to measure (default: a\ntemporary directory)")
	f.StringVar(&kafkaDir, "kafka", "",
		"also benchmark the Apache Kafka installation in this directory (download it\nwith scripts/kafka-jars)")
	f.IntVar(&p.Partitions, "partitions", 1000, "number of partitions")
	f.IntVar(&p.Rounds, "rounds", 3, "how many graceful shutdowns to measure, and how many restarts after kill\n-9")
	f.Int64Var(&p.Bytes, "bytes", 5<<30, "bytes to produce before the broker is killed for the first\ntime")
	f.Int64Var(&p.Again, "again", 1<<30, "additional bytes to produce before each later kill -9 of the\nbroker")
	return cmd
}

// compareRestarts measures the brokers sequentially.
func compareRestarts(ctx context.Context, dir, kafkaDir string, p *restart.Plan, out io.Writer) error {
	factory, cleanup, err := newBrokerFactory(ctx, dir, kafkaDir)
	defer cleanup()
	if err != nil {
		return err
	}
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintf(table,
		"%d partitions: median (min to max)\tgraceful shutdown\tstartup after shutdown\tstartup after kill -9\n",
		p.Partitions)
	measureBroker := func(name string, b target.Broker) error {
		r, err := restart.Measure(ctx, b, p)
		_ = b.Close()
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", name, formatRange(r.Stops), formatRange(r.Clean), formatRange(r.Recover))
		return nil
	}
	if err := measureBroker("odradek, fsync", factory.node()); err != nil {
		return err
	}
	if err := measureBroker("odradek, no fsync", factory.node("log.flush.interval.messages=10000")); err != nil {
		return err
	}
	if factory.classpath != "" {
		if err := measureBroker("Apache Kafka", factory.kafka()); err != nil {
			return err
		}
	}
	return table.Flush()
}

// formatRange formats the median, minimum and maximum.
func formatRange(took []time.Duration) string {
	took = slices.Sorted(slices.Values(took))
	ms := func(i int) float64 { return took[i].Seconds() * 1000 }
	return fmt.Sprintf("%.0f ms (%.0f to %.0f)", ms(len(took)/2), ms(0), ms(len(took)-1))
}
