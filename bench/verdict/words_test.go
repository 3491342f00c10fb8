package verdict

import (
	"slices"
	"strings"
	"testing"

	"odradek/bench/comparison"
)

// Pictures name what is compared as people say it: no name of a cell or a figure, and no two lines of a section alike.
func TestWords(t *testing.T) {
	seen := map[string][]string{}
	for _, c := range comparison.Cells() {
		for _, q := range c.Questions {
			if q.Theirs == nil || strings.HasPrefix(c.Name, "codec/") { // those are a table
				continue
			}
			r := Row{Aim: q.Aim, Cell: c.Name, Metric: q.Metric, Ours: q.Ours.String(), Theirs: q.Theirs.String()}
			words := r.words()
			if strings.ContainsAny(words, "_") || strings.Contains(words, "ours") || strings.Contains(c.Name, "/") && strings.Contains(words, c.Name) {
				t.Errorf("%s, %s is named %q", c.Name, q.Metric, words)
			}
			kind, _, _ := strings.Cut(c.Name, "/")
			if slices.Contains(seen[kind], words) {
				t.Errorf("%s: two lines are named %q", c.Name, words)
			}
			seen[kind] = append(seen[kind], words)
		}
	}
	r := Row{Cell: "produce/16Kx1KB", Metric: "records_rate", Ours: comparison.Durable.String(), Theirs: comparison.KafkaFlushed.String()}
	if got := r.words(); got != "records/s, 16 KB batches, both fsync" {
		t.Errorf("%q", got)
	}
}
