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

// minimalServer is the minimal server, which only validates batches, syncs them and responds. See target.Ring.
var minimalServer = Entrant{Bare, true}

// LimitCells returns the benchmark cases in which Odradek with fsync should be as fast as Kafka without it.
func LimitCells() []*Cell { return []*Cell{produce()[0], produce()[1], spread()} }

// Limit runs the benchmark cases of a on Odradek, Kafka and the minimal server, and prints their throughput ratios.
func Limit(ctx context.Context, a *Arena, rounds int, out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(table,
		"cell\tOdradek (fsync) ÷ Kafka (no fsync)\tminimal server ÷ Kafka (no fsync)\tOdradek (fsync) ÷ minimal server")
	for _, c := range a.Cells {
		runs, err := a.runInterleaved(ctx, c, []Entrant{Durable, KafkaDefault, minimalServer}, rounds)
		if err != nil {
			return err
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", c.Name, ratios(runs[Durable], runs[KafkaDefault], speed),
			ratios(runs[minimalServer], runs[KafkaDefault], speed), ratios(runs[Durable], runs[minimalServer], speed))
	}
	return table.Flush()
}

// runInterleaved runs one benchmark case on each broker configuration, and reverses their order after every repetition.
// It returns the measurements for each configuration.
func (a *Arena) runInterleaved(
	ctx context.Context, c *Cell, entrants []Entrant, rounds int,
) (map[Entrant][]Values, error) {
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

// speed returns records per second or, for a case that times request cycles, cycles per second.
func speed(v Values) float64 {
	if ms, ok := v["round_p50"]; ok {
		return 1000 / ms
	}
	return v["records_rate"]
}

// ratios formats the median ratio of a metric over the repetitions, with its confidence interval. It skips repetitions
// that lack the metric.
func ratios(numerators, denominators []Values, metric func(Values) float64) string {
	var values []float64
	for i := range numerators {
		if numerator, denominator := metric(numerators[i]), metric(denominators[i]); numerator > 0 && denominator > 0 {
			values = append(values, numerator/denominator)
		}
	}
	if len(values) == 0 {
		return "–"
	}
	m := measure.Bootstrap(values)
	return fmt.Sprintf("%.2f (%.2f–%.2f)", m.Median, m.Low, m.High)
}
