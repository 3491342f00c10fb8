package verdict

import (
	"regexp"
	"slices"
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
	for _, h := range slices.Concat(latencyHeadlines, overviewRows) {
		if r, _ := c.headlineRow(h, defaults); !r.hasRatio() {
			t.Errorf("%s has no ratio", h.label)
		}
	}
	c.From.Limits = "bottlenecks"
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

func TestNoRatioAgainstAnUnstableSide(t *testing.T) {
	records := invented()
	records[3].Warmup.Stable, records[3].Warmup.Reason = false, "still compiling"
	c := Judge(comparison.Cells(), records)
	var out strings.Builder
	if err := c.Table(&out); err != nil {
		t.Fatal(err)
	}
	page := markdown(t, c)
	ratio := regexp.MustCompile(`.*(\)×|NaN|race-1.svg|race-codecs).*`)
	if found := ratio.FindString(page + out.String()); found != "" {
		t.Errorf("found a ratio: %s", found)
	}
	for _, want := range []string{"| Kafka not stable |", "not stable after 1m0s of warm-up:** still compiling"} {
		if !strings.Contains(page, want) {
			t.Errorf("the report lacks %q", want)
		}
	}
	for _, r := range c.Rows {
		if r.against && (r.Ratio.Runs > 0 || r.Met != nil) {
			t.Errorf("compare.json has a ratio: %+v", r)
		}
	}
	repeated := Judge(comparison.Cells(), append(records, invented()...))
	if strings.Contains(markdown(t, repeated), "Kafka not stable") {
		t.Error("ratios are still missing after all runs were repeated on a stable Kafka")
	}
}

func TestReportLeadsWithDefaultClients(t *testing.T) {
	var records []comparison.Record
	for cell, rates := range map[string][]float64{
		"client/java": {800, 100, 777}, "client/franz-go-tls": {50, 100, 777}, "client/java-48K": {1, 100, 777},
	} {
		for i, e := range []comparison.Entrant{comparison.Durable, comparison.KafkaDefault, comparison.EarlierDurable} {
			records = append(records,
				comparison.Record{Cell: cell, Entrant: e.String(), Values: comparison.Values{"records_rate": rates[i]}})
		}
	}
	page := markdown(t, Judge(comparison.Cells(), records))
	const want = "geometric mean of the throughput ratios is **2.00**. The lowest is **0.50** (franz-go, TLS)"
	if !strings.HasPrefix(page, "\n### Default clients") || !strings.Contains(page, want) {
		t.Errorf("the report does not start with %q:\n%s", want, page)
	}
	if strings.Contains(page, "777") {
		t.Error("the report shows the earlier build")
	}
}

func TestFirstTableHasTheWorstCaseAndTheLimit(t *testing.T) {
	var records []comparison.Record
	for _, cell := range comparison.Cells() {
		for _, e := range cell.Entrants {
			values := comparison.Values{}
			for _, q := range cell.Questions {
				values[q.Metric] = 1e6
				if e == comparison.MinimalServer || e == comparison.KafkaDefault && cell.Name == "three/1Mx1KB" {
					values[q.Metric] = 4e6
				}
			}
			records = append(records, comparison.Record{Cell: cell.Name, Entrant: e.String(), Values: values})
		}
	}
	c := Judge(comparison.Cells(), records)
	c.From.Summary = true
	c.Warmups = []comparison.Warmup{{Side: comparison.Bare, Nodes: 1}}
	page := markdown(t, c)
	_, rest, _ := strings.Cut(page, "|---|--:|--:|--:|\n")
	table, _, _ := strings.Cut(rest, "\n\n")
	rows := strings.Split(table, "\n")
	if last := rows[len(rows)-1]; len(rows) != 12 || !strings.Contains(last, "Worst case (9. ") {
		t.Errorf("the first table has these %d rows:\n%s", len(rows), table)
	}
	for _, want := range []string{"Odradek reaches **0.25** of a minimal durable broker",
		"| The minimal durable broker on one node |", "| during checkpoints | p99"} {
		if !strings.Contains(page, want) {
			t.Errorf("the report lacks %q", want)
		}
	}
}
