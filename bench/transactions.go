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
		Short: "Measure transactions of a node, beside Apache Kafka if --kafka says where it is",
		Long: `Runs the brokers by turns, with the same client; one that is not measured stands still (SIGSTOP). Odradek has every acknowledged write on the disk; Apache Kafka is run
with a sync for each message, and as it comes, which is with none. Prints medians of the rounds:

  transactions a second of one producer and of several, each with a transactional id and a partition of its own, one transaction after another
  the chain: how long a record takes from when it was due to be sent until a reader of committed records has what a member of a group made of it, which commits that together
  with its offset
  plain records of one producer, one after another, for comparison`,
		Args: oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if p.Producers < 2 || len(p.Records) == 0 || slices.Min(p.Records) < 1 || p.Size < 1 || p.Rate < 1 || p.Rounds < 1 || p.Length <= 0 || p.Warm < 0 {
				return usageError{fmt.Errorf("--producers %d, --records %v, --size %d, --rate %d, --rounds %d, --warm %v, --length %v: want at least two producers, and something of the others", p.Producers, p.Records, p.Size, p.Rate, p.Rounds, p.Warm, p.Length)}
			}
			return raceTransactions(cmd.Context(), dir, kafkaDir, &p, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	f := cmd.Flags()
	f.StringVar(&dir, "dir", "", "directory on the disk to measure [a temporary one]")
	f.StringVar(&kafkaDir, "kafka", "", "directory that scripts/kafka-jars filled")
	f.IntVar(&p.Producers, "producers", 16, "producers that commit at the same time")
	f.IntSliceVar(&p.Records, "records", []int{1, 10, 100}, "records of a transaction")
	f.IntVar(&p.Size, "size", 100, "bytes of a record")
	f.IntVar(&p.Rate, "rate", 1000, "records a second that go through the chain")
	f.IntVar(&p.Rounds, "rounds", 3, "how often each broker is measured with each load")
	f.DurationVar(&p.Warm, "warm", 20*time.Second, "load on each broker before the first round")
	f.DurationVar(&p.Length, "length", 3*time.Second, "of each load")
	return cmd
}

// heldSettings keep a broker that stands still for a while from being taken for dead.
const heldSettings = "broker.session.timeout.ms=3600000"

func raceTransactions(ctx context.Context, dir, kafkaDir string, p *transactions.Plan, out, messages io.Writer) error {
	made, end, err := newMaker(ctx, dir, kafkaDir)
	defer end()
	if err != nil {
		return err
	}
	entrants := []*transactions.Entrant{{Name: "odradek, synced", Broker: made.node(heldSettings)}}
	if made.classpath != "" {
		entrants = append(entrants, &transactions.Entrant{Name: "Apache Kafka, synced", Broker: made.kafka(heldSettings, "log.flush.interval.messages=1")},
			&transactions.Entrant{Name: "Apache Kafka as it comes", Broker: made.kafka(heldSettings)})
	}
	figures, err := transactions.Race(ctx, entrants, p, messages)
	if err != nil {
		return err
	}
	return tellTransactions(entrants, figures, p, out)
}

// tellTransactions prints medians of the rounds. A ratio is that of each round, of odradek to the others: of transactions a second, and for the chain of their latency to ours.
func tellTransactions(entrants []*transactions.Entrant, figures [][][]transactions.Figures, p *transactions.Plan, out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	median := func(of []transactions.Figures, value func(int) float64) float64 {
		values := make([]float64, len(of))
		for i := range of {
			values[i] = value(i)
		}
		return measure.Bootstrap(values).Median
	}
	fmt.Fprintln(table, "producers × records\t\ttransactions/s\todradek : it\tp50\tp99\tCPU of each")
	for i, c := range p.Cells() {
		ours := figures[i][0]
		for turn, e := range entrants {
			of := figures[i][turn]
			p50 := median(of, func(r int) float64 { return of[r].P50.Seconds() * 1000 })
			p99 := tailOf(of)
			if c.Producers == 0 {
				fmt.Fprintf(table, "chain, %d records/s\t%s\t\t%.1f\t%.2f ms\t%s\t\n", p.Rate, e.Name, median(of, func(r int) float64 { return float64(of[r].P50) / float64(ours[r].P50) }), p50, p99)
				continue
			}
			load := fmt.Sprintf("%d × %d", c.Producers, c.Records)
			if c.Records == 0 {
				load = "a plain record"
			}
			fmt.Fprintf(table, "%s\t%s\t%.0f\t%.1f\t%.2f ms\t%s\t%.2f ms\n", load, e.Name, median(of, func(r int) float64 { return of[r].PerSecond }),
				median(of, func(r int) float64 { return ours[r].PerSecond / of[r].PerSecond }), p50, p99, median(of, func(r int) float64 { return of[r].CPU.Seconds() * 1000 }))
		}
	}
	return table.Flush()
}

// tailOf is the median p99 of the rounds. One with too few transactions has none.
func tailOf(rounds []transactions.Figures) string {
	var ms []float64
	for _, f := range rounds {
		if f.P99 == 0 {
			return "too few"
		}
		ms = append(ms, f.P99.Seconds()*1000)
	}
	return fmt.Sprintf("%.2f ms", measure.Bootstrap(ms).Median)
}
