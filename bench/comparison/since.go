package comparison

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"text/tabwriter"
)

// SinceOptions select what Since runs.
type SinceOptions struct {
	Rounds    int  // 0: as many as each benchmark case specifies
	FsyncOnly bool // skip both builds without fsync
	WithKafka bool // run Kafka without fsync in every benchmark case, not only in those of LimitCells
}

// Since runs the benchmark cases of a alternately on this build and an earlier one, and prints the improvement factor
// of each metric.
func Since(ctx context.Context, a *Arena, o SinceOptions, out io.Writer) error {
	for _, c := range slices.Concat(groups(a.Cells)...) {
		entrants := o.entrants(c)
		if len(entrants) == 0 {
			fmt.Fprintf(a.Says, "skipping %s, which runs only without fsync\n", c.Name)
			continue
		}
		runs, err := a.runInterleaved(ctx, c, entrants, c.repeated(o.Rounds))
		if unable, ok := errors.AsType[Unable](err); ok {
			_, err = fmt.Fprintf(out, "%s: not run: %s\n", c.Name, unable.Why)
		} else if err == nil {
			err = printSince(out, c, runs)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (o SinceOptions) entrants(c *Cell) (out []Entrant) {
	for _, e := range c.Entrants {
		if e.Side == Odradek && (e.Flushed || !o.FsyncOnly) {
			out = append(out, e, Entrant{Earlier, e.Flushed})
		}
	}
	limited := slices.ContainsFunc(LimitCells(), func(other *Cell) bool { return other.Name == c.Name })
	if len(out) > 0 && (limited || o.WithKafka) {
		out = slices.Insert(out, 2, KafkaDefault)
	}
	return out
}

// printSince prints one line for each metric of the benchmark case, and one each for the p99 acknowledgement latency
// and the stolen CPU time. The last columns compare the current build with Kafka, and show the medians.
func printSince(out io.Writer, c *Cell, runs map[Entrant][]Values) error {
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintf(table, "%s: speed-up over the earlier build\twith fsync\twithout fsync\twith fsync, over Kafka\t"+
		"current\tearlier\tKafka\n", c.Name)
	ours := Durable
	if runs[ours] == nil {
		ours = Relaxed
	}
	medians := func(metric string) string {
		return median(runs[ours], metric) + "\t" + median(runs[Entrant{Earlier, ours.Flushed}], metric) + "\t" +
			median(runs[KafkaDefault], metric)
	}
	printed := []string{"stolen"}
	for _, q := range append(slices.Clone(c.Questions), Question{Metric: "ack_p99", Lower: true}) {
		if slices.Contains(printed, q.Metric) || c.Load == nil && q.Ours.Side == "" {
			continue
		}
		printed = append(printed, q.Metric)
		metric := func(v Values) float64 { return v[q.Metric] }
		fmt.Fprintf(table, "  %s", q.Metric)
		for _, p := range []pair{{Durable, Entrant{Earlier, true}}, {Relaxed, Entrant{Earlier, false}}, uneven} {
			if q.Lower {
				p = pair{p.theirs, p.ours}
			}
			fmt.Fprintf(table, "\t%s", ratios(runs[p.ours], runs[p.theirs], metric))
		}
		fmt.Fprintf(table, "\t%s\n", medians(q.Metric))
	}
	fmt.Fprintf(table, "  stolen CPU time, %%\t\t\t\t%s\n", medians("stolen"))
	if kafka := runs[KafkaDefault]; kafka != nil && !c.hasFixedRate() && !c.Alone {
		fmt.Fprintf(table, "  speed-up of the current build over Kafka (Kafka without fsync)\t%s\n",
			ratios(runs[Durable], kafka, speed))
		fmt.Fprintf(table, "  speed-up of the earlier build over Kafka (Kafka without fsync)\t%s\n",
			ratios(runs[Entrant{Earlier, true}], kafka, speed))
	}
	return table.Flush()
}

// PrintEarlier prints the table of Since for each cell in which a comparison has measured an earlier build.
func PrintEarlier(out io.Writer, cells []*Cell, records []Record) error {
	unstable := UnstableRuns(cells, records)
	for _, c := range cells {
		runs := map[Entrant][]Values{}
		for _, e := range []Entrant{Durable, EarlierDurable, KafkaDefault} {
			for _, r := range records {
				if r.Cell != c.Name || r.Entrant != e.String() || r.Failed() {
					continue
				}
				values := Values{}
				maps.Copy(values, r.Values)
				if unstable[r.ID()] {
					values[notStable] = 1
				}
				runs[e] = append(runs[e], make([]Values, max(0, r.Round+1-len(runs[e])))...)
				runs[e][r.Round] = values
			}
		}
		if runs[EarlierDurable] == nil {
			continue
		}
		if err := printSince(out, c, runs); err != nil {
			return err
		}
	}
	return nil
}
