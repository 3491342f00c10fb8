package verdict

import (
	"regexp"
	"strings"
	"testing"

	"odradek/bench/comparison"
)

func markdown(t *testing.T, c *Comparison) string {
	t.Helper()
	var b strings.Builder
	if err := c.Markdown(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestReportOrderAndWarnings(t *testing.T) {
	rest := markdown(t, Judge(comparison.Cells(), invented()))
	for _, want := range []string{
		"### Default settings",
		"| End-to-end latency at 10 000 messages/s, p50 [ms] | 1.05 (1.00–1.10) | 0.525 (0.5–0.55) | 0.5 (0.5–0.5)× |",
		"**Kafka on one node was not stable after 1m0s of warm-up:** the rate was still changing by +9 %.",
		"### Same fsync setting",
		"| End-to-end latency at 10 000 messages/s, p50 | Kafka overloaded | 2.00 (2.00–2.00)× |",
		"| Odradek on one node | 20s | stable | on |",
		"### 1. Produce throughput",
		"Kafka with fsync | – | both overloaded |",
		"700) Kafka with fsync | – | Kafka overloaded |",
	} {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("%q is missing or out of order", want)
		}
	}
}

// A complete run must fill every row of the headline tables, and the report must not mention a performance target.
func TestCompleteReport(t *testing.T) {
	var records []comparison.Record
	for _, cell := range comparison.Cells() {
		values := comparison.Values{"records_rate": 1e6}
		for _, q := range cell.Questions {
			values[q.Metric], values[q.Reference] = 1e6, 1
		}
		for _, e := range cell.Entrants {
			records = append(records, comparison.Record{Cell: cell.Name, Entrant: e.String(), Values: values})
		}
	}
	c := Judge(comparison.Cells(), records)
	for _, h := range headlines {
		for _, pairing := range []int{defaults, bothFsync, neitherFsync} {
			if r, _ := c.headlineRow(h, pairing); !r.hasRatio() {
				t.Errorf("%s has no ratio for pairing %d", h.label, pairing)
			}
		}
	}
	c.From.Limits = "../../docs/bench/limits"
	if found := regexp.MustCompile(`(?i).*\b(targets?|met|missed)\b.*`).FindString(markdown(t, c)); found != "" {
		t.Errorf("the report mentions a target: %s", found)
	}
	for _, s := range c.sections() {
		for _, line := range ratios(s).Rows {
			if line.Asked != 0 || s.key == "1" && strings.HasPrefix(line.Name, "p99") {
				t.Errorf("the plot of section %s has a target or a ratio of queueing time: %+v", s.key, line)
			}
		}
	}
}

func TestSummaryHasOneRowPerMeasurement(t *testing.T) {
	row := func(cell string, ours, theirs comparison.Entrant) Row {
		r := Row{against: true}
		r.Cell, r.Metric, r.Ours, r.Theirs = cell, "cpu_per_gb", ours.String(), theirs.String()
		return r
	}
	got := summaryRows([]Row{
		row("a", comparison.Relaxed, comparison.KafkaDefault), row("b", comparison.Relaxed, comparison.KafkaDefault),
		row("a", comparison.Durable, comparison.KafkaFlushed), row("a", comparison.Durable, comparison.KafkaDefault)})
	if len(got) != 2 || got[0].Cell != "a" || got[0].pairingRank() != defaults || got[1].Cell != "b" {
		t.Errorf("got %+v, want a with the default settings, and b", got)
	}
}
