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
	fmt.Fprintln(table, "cell\tOdradek synced : Kafka unsynced\tbare : Kafka unsynced\tOdradek synced : bare")
	entrants := []Entrant{Durable, KafkaDefault, bare}
	for _, c := range a.Cells {
		speeds := map[Entrant][]float64{}
		for range rounds {
			for _, e := range entrants {
				r := a.one(ctx, c, e, 0)
				if r.Error != "" {
					return errors.Join(ctx.Err(), fmt.Errorf("%s, %s: %s", c.Name, e, r.Error))
				}
				speeds[e] = append(speeds[e], speed(r.Values))
				fmt.Fprintf(a.Says, "%s\t%s\t%.0f a second\n", c.Name, e, speed(r.Values))
			}
			slices.Reverse(entrants)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", c.Name, ratios(speeds[Durable], speeds[KafkaDefault]),
			ratios(speeds[bare], speeds[KafkaDefault]), ratios(speeds[Durable], speeds[bare]))
	}
	return table.Flush()
}

// speed is records a second, or rounds where a cell times those.
func speed(v Values) float64 {
	if ms, ok := v["round_p50"]; ok {
		return 1000 / ms
	}
	return v["records_rate"]
}

// ratios is the median of those of the rounds, with its interval.
func ratios(of, to []float64) string {
	each := make([]float64, len(of))
	for i := range of {
		each[i] = of[i] / to[i]
	}
	m := measure.Bootstrap(each)
	return fmt.Sprintf("%.2f (%.2f–%.2f)", m.Median, m.Low, m.High)
}
