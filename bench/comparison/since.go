package comparison

import (
	"context"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
)

// Since runs the benchmark cases of a alternately on this build and an earlier one, and prints the improvement factor
// of each metric. The cases of LimitCells also run on Kafka without fsync.
func Since(ctx context.Context, a *Arena, rounds int, out io.Writer) error {
	for _, c := range a.Cells {
		runs, err := a.runInterleaved(ctx, c, entrantsSince(c), c.repeated(rounds))
		if err == nil {
			err = printSince(out, c, runs)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func entrantsSince(c *Cell) (out []Entrant) {
	for _, e := range c.Entrants {
		if e.Side == Odradek {
			out = append(out, e, Entrant{Earlier, e.Flushed})
		}
	}
	if slices.ContainsFunc(LimitCells(), func(other *Cell) bool { return other.Name == c.Name }) {
		out = slices.Insert(out, 2, KafkaDefault)
	}
	return out
}

// printSince prints one line for each metric of the benchmark case, and one for the p99 acknowledgement latency.
func printSince(out io.Writer, c *Cell, runs map[Entrant][]Values) error {
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintf(table, "%s: speed-up over the earlier build\twith fsync\twithout fsync\n", c.Name)
	var printed []string
	for _, q := range append(slices.Clone(c.Questions), Question{Metric: "ack_p99", Lower: true}) {
		metric := func(v Values) float64 { return v[q.Metric] }
		if slices.Contains(printed, q.Metric) || c.Load == nil && q.Ours.Side == "" {
			continue
		}
		printed = append(printed, q.Metric)
		fmt.Fprintf(table, "  %s", q.Metric)
		for _, e := range []Entrant{Durable, Relaxed} {
			current, earlier := runs[e], runs[Entrant{Earlier, e.Flushed}]
			if q.Lower {
				current, earlier = earlier, current
			}
			fmt.Fprintf(table, "\t%s", ratios(current, earlier, metric))
		}
		fmt.Fprintln(table)
	}
	if kafka := runs[KafkaDefault]; kafka != nil {
		fmt.Fprintf(table, "  speed-up of the current build over Kafka (Kafka without fsync)\t%s\n",
			ratios(runs[Durable], kafka, speed))
		fmt.Fprintf(table, "  speed-up of the earlier build over Kafka (Kafka without fsync)\t%s\n",
			ratios(runs[Entrant{Earlier, true}], kafka, speed))
	}
	return table.Flush()
}
