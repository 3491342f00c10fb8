package cli

import (
	"strings"
	"testing"

	"odradek/sim/scenario"
)

func TestCombinationsNameWhatIsMissing(t *testing.T) {
	c, faults := combinations{}, make([]int, scenario.FaultKinds)
	c.add(&scenario.Options{Txns: scenario.TxnOptions{Version: 2}}, faults)
	faults[scenario.ProcessCrash] = 1
	c.add(&scenario.Options{Retains: true, Quotas: scenario.QuotaOptions{Every: 1}}, faults)
	var out strings.Builder
	c.print(&out)
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if len(lines) != 3 || !strings.HasPrefix(lines[0], "feature retention, in 1 seeds") {
		t.Fatalf("expected a line each for retention, quotas and transactions:\n%s", &out)
	}
	for name, missing := range map[string]bool{"transactions": true, "quotas": false, "process crash": false} {
		if strings.Contains(lines[0], name) != missing || !strings.Contains(lines[2], name) {
			t.Errorf("%s is reported wrongly:\n%s", name, &out)
		}
	}
}
