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
	// slowestShown is how many of the slowest produces a timeline tells of one by one.
	slowestShown = 20
	// sameStall is how far apart the answers of produces are that waited for the same.
	sameStall = 5 * time.Millisecond
)

// Timeline writes how long produces took in each second of the compaction, and what happened to its files then.
func (r *Result) Timeline(out io.Writer) error {
	if len(r.Busy.All) == 0 {
		return nil
	}
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(table, "second\tproduce requests\tp50\tp99\tmax\tfile operations")
	begun := r.Busy.All[0].At
	second := func(at time.Time) int { return int(max(at.Sub(begun), 0) / time.Second) }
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
				steps = append(steps, fmt.Sprintf("%.3f %s %s", s.At.Sub(begun).Seconds(), s.What, strings.TrimLeft(s.File, "0")))
			}
		}
		fmt.Fprintf(table, "%d\t%d\t%v\t%v\t%v\t%s\n", i, len(part.All), round(part.Percentile(.5)), round(part.Percentile(.99)), round(part.Percentile(1)), strings.Join(steps, ", "))
	}
	if err := table.Flush(); err != nil {
		return err
	}
	return r.slowest(out)
}

// slowest writes what happened to files while the slowest produces waited.
func (r *Result) slowest(out io.Writer) error {
	all := slices.Clone(r.Busy.All)
	slices.SortFunc(all, func(a, b steady.Answered) int { return int(b.Took - a.Took) })
	begun := r.Busy.All[0].At
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(table, "\nslowest requests\tsent at\tconcurrent file operations")
	shown := []time.Time{}
	for _, p := range all {
		ends := p.At.Add(p.Took)
		if slices.ContainsFunc(shown, func(at time.Time) bool { return at.Sub(ends).Abs() < sameStall }) {
			continue // one that waited for the same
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
		fmt.Fprintf(table, "%v\t%v\t%s\n", round(p.Took), round(p.At.Sub(begun)), strings.Join(steps, ", "))
	}
	return table.Flush()
}

func round(d time.Duration) time.Duration { return d.Round(10 * time.Microsecond) }
