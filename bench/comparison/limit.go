package comparison

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	"odradek/bench/measure"
)

// bare only checks batches, syncs them and answers: see target.Ring.
var bare = Entrant{Bare, true}

// LimitCells are those in which Odradek, synced, is to be as fast as Kafka without a sync.
func LimitCells() []*Cell { return []*Cell{produce()[0], produce()[1], spread()} }

// Limit measures the arena's cells by turns, with the bare program as a third, and prints the ratios of
// their speeds.
func Limit(ctx context.Context, a *Arena, rounds int, out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(table,
		"cell\tOdradek (fsync) ÷ Kafka (no fsync)\tminimal server ÷ Kafka (no fsync)\tOdradek (fsync) ÷ minimal server")
	for _, c := range a.Cells {
		runs, err := a.byTurns(ctx, c, []Entrant{Durable, KafkaDefault, bare}, rounds)
		if err != nil {
			return err
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", c.Name, ratios(runs[Durable], runs[KafkaDefault], speed),
			ratios(runs[bare], runs[KafkaDefault], speed), ratios(runs[Durable], runs[bare], speed))
	}
	return table.Flush()
}

// byTurns measures a cell on entrants, each round in the other order, and returns the figures of each.
func (a *Arena) byTurns(ctx context.Context, c *Cell, entrants []Entrant, rounds int) (map[Entrant][]Values, error) {
	runs := map[Entrant][]Values{}
	for range rounds {
		for _, e := range entrants {
			r := a.one(ctx, c, e, 0)
			if r.Failed() {
				return nil, errors.Join(ctx.Err(), fmt.Errorf("%s, %s: %s%s", c.Name, e, r.Error, r.Unable))
			}
			runs[e] = append(runs[e], r.Values)
			fmt.Fprintf(a.Says, "%s\t%s\t%.0f per second%s\n", c.Name, e, speed(r.Values), perPartition(r.Values))
		}
		slices.Reverse(entrants)
	}
	return runs, nil
}

// perPartition describes the cost of a request to many partitions, or is empty.
func perPartition(v Values) string {
	if _, ok := v["cpu_per_partition"]; !ok {
		return ""
	}
	return fmt.Sprintf("\t%.1f µs of CPU and %.3f reads, writes and syncs per partition", v["cpu_per_partition"],
		v["calls_per_partition"])
}

// speed is records a second, or rounds where a cell times those.
func speed(v Values) float64 {
	if ms, ok := v["round_p50"]; ok {
		return 1000 / ms
	}
	return v["records_rate"]
}

// ratios is the median of a figure's in the rounds, with its interval. A round that lacks it is left out.
func ratios(of, to []Values, figure func(Values) float64) string {
	var each []float64
	for i := range of {
		if above, below := figure(of[i]), figure(to[i]); above > 0 && below > 0 {
			each = append(each, above/below)
		}
	}
	if len(each) == 0 {
		return "–"
	}
	m := measure.Bootstrap(each)
	return fmt.Sprintf("%.2f (%.2f–%.2f)", m.Median, m.Low, m.High)
}
