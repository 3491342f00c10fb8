package verdict

import (
	"fmt"
	"slices"
	"strings"

	"odradek/bench/comparison"
)

// The published report contains only measurements. The project's performance targets appear in compare.json and on the
// terminal.

// overloadedBrokers returns the names of the broker configurations whose latency was mostly queueing time in at least
// one round.
func overloadedBrokers(cell *comparison.Cell, metric string, records []comparison.Record,
	entrants ...comparison.Entrant) (names []string) {
	for _, e := range entrants {
		if slices.ContainsFunc(records, func(r comparison.Record) bool {
			return r.Cell == cell.Name && r.Entrant == e.String() && !r.Failed() && cell.Overloaded(metric, r.Values)
		}) {
			names = append(names, e.String())
		}
	}
	return names
}

func (r *Row) overloadNote() string { return stateNote(r.Overloaded, "overloaded") }

// stateNote names the product of the entrants that are in a state.
func stateNote(entrants []string, state string) string {
	switch len(entrants) {
	case 0:
		return ""
	case 1:
		product, _, _ := strings.Cut(reportName(entrants[0]), " ")
		return product + " " + state
	}
	return "both " + state
}

// hasRatio reports whether the report shows a ratio for the row.
func (r *Row) hasRatio() bool { return r.Theirs != "" && !r.unavailable && len(r.Overloaded) == 0 }

func (r *Row) publishedRatio() string {
	switch {
	case !r.hasRatio():
		return "–"
	case r.against:
		return text(r.Ratio) + "×"
	}
	return text(r.Ratio)
}

func (r *Row) note() string {
	switch {
	case len(r.Overloaded) > 0:
		return r.overloadNote()
	case r.unavailable:
		return r.verdict()
	case r.against && r.Ratio.Median < 1:
		return "**Kafka is better**"
	}
	return ""
}

// publishedRows returns the rows of a section to publish, with those for the default settings first. It omits rows that
// exist only to check a target and that duplicate the measurement of another row.
func publishedRows(rows []Row) (out []Row) {
	for _, r := range rows {
		if r.Theirs != "" || !slices.ContainsFunc(rows, func(other Row) bool {
			return other.Theirs != "" && other.Cell == r.Cell && other.Metric == r.Metric && other.Ours == r.Ours
		}) {
			out = append(out, r)
		}
	}
	slices.SortStableFunc(out, func(a, b Row) int { return a.pairingRank() - b.pairingRank() })
	return out
}

// summaryRows returns the rows that compare with Kafka's default settings and are not already in the headline tables.
// For each metric, it prefers the row with Odradek's default settings.
func summaryRows(rows []Row) (out []Row) {
	for _, r := range publishedRows(rows) {
		if rank := r.pairingRank(); rank != defaults && rank != neitherFsync || !r.hasRatio() ||
			r.isClientRate() {
			continue
		}
		if !r.isHeadline() &&
			!slices.ContainsFunc(out, func(x Row) bool { return x.Cell == r.Cell && x.Metric == r.Metric }) {
			out = append(out, r)
		}
	}
	return out
}

// table writes the measurements of a section.
func (c *Comparison) table(b *strings.Builder, rows []Row) {
	b.WriteString("| cell | metric | Odradek | baseline | ratio | note |\n|---|---|---|---|---|---|\n")
	for _, r := range publishedRows(rows) {
		baseline := ""
		if r.Theirs != "" {
			baseline = text(r.TheirValue) + " " + reportName(r.Theirs)
		}
		fmt.Fprintf(b, "| %s | %s | %s %s | %s | %s | %s |\n", c.caseName(r.Cell), c.metricName(&r),
			text(r.OurValue), strings.TrimPrefix(reportName(r.Ours), "Odradek "), baseline, r.publishedRatio(),
			r.note())
	}
}

// legend explains the tables.
func legend(b *strings.Builder) {
	fmt.Fprintf(b, `
- A *cell* is one benchmark case. Each value is the median of the rounds, with its 95 %% bootstrap confidence interval
  in parentheses. With up to five rounds, the interval runs from the lowest to the highest value.
- A ratio marked × is the speed-up over Kafka. A ratio above 1 always means that Odradek is better, even for latency,
  CPU time and memory, where lower values are better.
- "With fsync" means `+"`flush.messages=1`"+`, which is Odradek's default. "Without fsync" is Kafka's default.
- The latency of an *overloaded* broker is mostly queueing time, so the report gives no ratio for it. At a fixed rate, a
  broker is overloaded if, in any round, it acknowledged less than %.0f %% of that rate, or the median request waited
  more than %v beyond its linger time to be sent. A cell without a fixed rate overloads both brokers on purpose.
`, 100*comparison.KeptUpShare, comparison.BacklogDelay)
}
