package scenario

import "testing"

// Other decisions depend on the seed modulo 2, 3 and 10. Each profile must therefore be run with every combination of
// these remainders.
func TestAllCoversEveryProfileWithEveryRemainder(t *testing.T) {
	const period = 30
	seen := map[string]map[uint64]bool{}
	for seed := range uint64(10_000) {
		name := Profile{Name: All, Rate: Usual}.Of(seed).Name
		if seen[name] == nil {
			seen[name] = map[uint64]bool{}
		}
		seen[name][seed%period] = true
	}
	for _, name := range ProfileNames() {
		want := period
		if name == Upgrade {
			want = 0
		}
		if got := len(seen[name]); got != want {
			t.Errorf("profile %s runs with %d remainders of the seed by %d, want %d", name, got, period, want)
		}
	}
}

func TestProfileRowsAreComplete(t *testing.T) {
	for _, row := range profileTable() {
		if row.summary == "" || (row.generate == nil) == (row.derive == nil) {
			t.Errorf("profile %s needs a summary and exactly one of draw and derive", row.name)
		}
		sizes := min(row.clients, len(row.faultPhase), len(row.fetchWaitMs), len(row.fetchMinBytes))
		if row.generate != nil && sizes == 0 {
			t.Errorf("profile %s lacks clients, faultPhase, fetchWaitMs or fetchMinBytes", row.name)
		}
	}
}
