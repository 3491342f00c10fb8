package verdict

import (
	"slices"
	"strings"
	"testing"

	"odradek/bench/comparison"
)

// TestLabels checks that chart labels contain no internal names of cases or metrics, and are unique within a section.
func TestLabels(t *testing.T) {
	seen := map[string][]string{}
	for _, c := range comparison.Cells() {
		for _, q := range c.Questions {
			if q.Theirs == nil || strings.HasPrefix(c.Name, "codec/") { // These cases are shown in a table.
				continue
			}
			r := Row{Aim: q.Aim, Cell: c.Name, Metric: q.Metric, Ours: q.Ours.String(), Theirs: q.Theirs.String()}
			words := r.label()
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
	if got := r.label(); got != "records/s, 16 KB batches, both fsync" {
		t.Errorf("unexpected label %q", got)
	}
}
