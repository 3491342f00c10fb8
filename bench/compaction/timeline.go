package compaction

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"odradek/bench/steady"
)

const (
	// slowestShown is the number of slow produce requests that a timeline lists individually.
	slowestShown = 20
	// Requests that complete within sameStall of each other count as delayed by the same stall.
	sameStall = 5 * time.Millisecond
)

// Timeline prints the produce latency and the file operations for each second of the compaction.
func (r *Result) Timeline(out io.Writer) error {
	if len(r.Busy.All) == 0 {
		return nil
	}
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(table, "second\tproduce requests\tp50\tp99\tmax\tfile operations")
	start := r.Busy.All[0].At
	second := func(at time.Time) int { return int(max(at.Sub(start), 0) / time.Second) }
	for i, from := 0, 0; from < len(r.Busy.All); i++ {
		to := from
		for to < len(r.Busy.All) && second(r.Busy.All[to].At) == i {
			to++
		}
		part := steady.Produces{All: r.Busy.All[from:to]}
		from = to
		var steps []string
		for _, s := range r.Steps {
			if second(s.At) == i && strings.Contains(s.File, ".log") {
				steps = append(steps,
					fmt.Sprintf("%.3f %s %s", s.At.Sub(start).Seconds(), s.What, strings.TrimLeft(s.File, "0")))
			}
		}
		fmt.Fprintf(table, "%d\t%d\t%v\t%v\t%v\t%s\n", i, len(part.All), round(part.Percentile(.5)), round(part.Percentile(.99)), round(part.Percentile(1)), strings.Join(steps, ", "))
	}
	if err := table.Flush(); err != nil {
		return err
	}
	return r.printSlowest(out)
}

// printSlowest prints the slowest produce requests and the file operations that overlapped them.
func (r *Result) printSlowest(out io.Writer) error {
	all := slices.Clone(r.Busy.All)
	slices.SortFunc(all, func(a, b steady.Answered) int { return int(b.Took - a.Took) })
	start := r.Busy.All[0].At
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(table, "\nslowest requests\tsent at\tconcurrent file operations")
	shown := []time.Time{}
	for _, p := range all {
		ends := p.At.Add(p.Took)
		if slices.ContainsFunc(shown, func(at time.Time) bool { return at.Sub(ends).Abs() < sameStall }) {
			continue // This stall is already listed.
		}
		if shown = append(shown, ends); len(shown) > slowestShown {
			break
		}
		var steps []string
		for _, s := range r.Steps {
			if since := s.At.Sub(p.At); since >= 0 && since <= p.Took {
				steps = append(steps, fmt.Sprintf("%s %s after %v", s.What, strings.TrimLeft(s.File, "0"), round(since)))
			}
		}
		fmt.Fprintf(table, "%v\t%v\t%s\n", round(p.Took), round(p.At.Sub(start)), strings.Join(steps, ", "))
	}
	return table.Flush()
}

func round(d time.Duration) time.Duration { return d.Round(10 * time.Microsecond) }
