package main

import (
	"context"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"odradek/bench/siege"
	"odradek/bench/target"
)

func siegeCommand() *cobra.Command {
	var dir, kafkaDir, only string
	p := siege.Plan{}
	cmd := &cobra.Command{
		Use:   "siege",
		Short: "Measure produce latency while other connections misbehave",
		Long: `Measure the latency of normal clients that send one record at a time: first alone, then alongside
idle connections and hostile connections that send invalid or abusive requests. The command targets
only brokers that it starts itself.

A hostile request counts as late if the broker neither responds nor closes the connection within
5 seconds. Odradek processes batches that expand 100-fold one at a time, so decompression bombs are
expected to be late.`,
		Args: oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if p.Idle < 0 || p.Enemies < 1 || p.Pause < 0 || p.Every <= 0 || p.Rounds < 1 || p.Length <= 0 {
				const want = "--idle and --pause must not be negative, and the other values must be positive; got " +
					"--idle %d, --enemies %d, --pause %v, --every %v, --rounds %d, --length %v"
				return usageError{fmt.Errorf(want, p.Idle, p.Enemies, p.Pause, p.Every, p.Rounds, p.Length)}
			}
			var err error
			if p.Kinds, err = siege.Enemies(only); err != nil {
				return usageError{err}
			}
			return runSiege(cmd.Context(), dir, kafkaDir, &p, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	f := cmd.Flags()
	f.StringVar(&dir, "dir", "",
		"directory for broker data, on the disk that you want to measure (default:\na temporary directory)")
	f.StringVar(&kafkaDir, "kafka", "",
		"also benchmark the Apache Kafka installation in this directory (download\nit with scripts/kafka-jars)")
	f.IntVar(&p.Idle, "idle", 10_000, "number of idle connections")
	f.IntVar(&p.Enemies, "enemies", 100,
		"number of hostile (misbehaving) connections, divided among all kinds of\nmisbehavior")
	f.StringVar(&only, "only", "",
		"use only this kind of hostile connection, such as bombs for decompression\nbombs (default: all kinds)")
	f.DurationVar(&p.Pause, "pause", 100*time.Millisecond,
		"how long each hostile (misbehaving) connection waits between\nrequests")
	f.DurationVar(&p.Every, "every", 2*time.Millisecond,
		"interval between the records that the well-behaved clients\nsend")
	f.IntVar(&p.Rounds, "rounds", 3,
		"number of rounds; each round measures latency first without and then with\nhostile connections")
	f.DurationVar(&p.Length, "length", 5*time.Second, "duration of each phase")
	return cmd
}

// otherFiles is an upper bound on the file descriptors that a broker needs in addition to the idle connections.
const otherFiles = 1000

// runSiege measures the brokers sequentially.
func runSiege(ctx context.Context, dir, kafkaDir string, p *siege.Plan, out, messages io.Writer) error {
	// Each connection takes one file descriptor in the broker and one in this process. Both can use up to the hard
	// limit.
	var files unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &files); err == nil && files.Max < uint64(p.Idle+otherFiles) {
		fmt.Fprintf(messages,
			"the open file limit of %d is too low for %d idle connections; raise it with ulimit -Hn\n",
			files.Max, p.Idle)
	}
	factory, cleanup, err := newBrokerFactory(ctx, dir, kafkaDir)
	defer cleanup()
	if err != nil {
		return err
	}
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintf(table, "%d idle, %d hostile\tbaseline: p50\tp99\tunder attack: p50\tp99\tp99 ratio\tidle "+
		"memory\tpeak memory\tCPU\thostile requests/s\tlate\tlog lines\n", p.Idle, p.Enemies)
	measureBroker := func(name string, b target.Broker) error {
		r, err := siege.Measure(ctx, b, p)
		_ = b.Close()
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		ms := func(d time.Duration) string { return fmt.Sprintf("%.2f ms", d.Seconds()*1000) }
		baseline, underAttack := r.Alone.Percentile(.99), r.Besieged.Percentile(.99)
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%.1f\t%d MB\t%d MB\t%.0f %%\t%.0f\t%d\t%d\n", name,
			ms(r.Alone.Percentile(.5)), ms(baseline), ms(r.Besieged.Percentile(.5)), ms(underAttack),
			underAttack.Seconds()/baseline.Seconds(), r.Idle>>20, r.Most>>20, 100*r.CPU, r.Acts, r.Late, r.Logged)
		return nil
	}
	if err := measureBroker("odradek", factory.node()); err != nil {
		return err
	}
	if factory.classpath != "" {
		if err := measureBroker("Apache Kafka", factory.kafka()); err != nil {
			return err
		}
	}
	return table.Flush()
}
