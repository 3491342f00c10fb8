package cli

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"odradek/sim"
	"odradek/sim/scenario"
)

var rewrite = flag.Bool("rewrite", false, "write seeds into docs/concepts/guarantees.md that show what the first protocol of transactions allows")

const guarantees = "../../docs/concepts/guarantees.md"

// anomalyRow matches a table row that names an anomaly and a seed that shows it.
var anomalyRow = regexp.MustCompile("(?m)^\\| (aborted read|lost write|torn transaction) \\| `odradek sim --seed (\\d+) --profile txn` \\|")

// TestKnownAnomalies checks that each seed that guarantees.md lists for transaction.version 1 shows its anomaly and
// otherwise passes. Any change to the timing of a simulation changes the seeds. To find new ones, run:
//
//	go test ./sim/cli -run TestKnownAnomalies -rewrite
func TestKnownAnomalies(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(guarantees)
	if err != nil {
		t.Fatal(err)
	}
	page := string(text)
	rows := anomalyRow.FindAllStringSubmatch(page, -1)
	if len(rows) != 3 {
		t.Fatalf("%s names %d anomalies with their seeds, want 3", guarantees, len(rows))
	}
	for _, row := range rows {
		anomaly, seed := row[1], row[2]
		if *rewrite {
			seed = findSeed(t, anomaly)
			page = strings.Replace(page, row[0], strings.Replace(row[0], "--seed "+row[2], "--seed "+seed, 1), 1)
		}
		out, err := run("--seed", seed, "--profile", scenario.Txns)
		if err != nil || !strings.Contains(out, "known anomaly of transaction.version 1: "+anomaly+": ") {
			t.Errorf("seed %s shows no %s (%v); go test ./sim/cli -run TestKnownAnomalies -rewrite finds one that does", seed, anomaly, err)
		}
	}
	if *rewrite {
		if err := os.WriteFile(guarantees, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// findSeed returns the first seed that shows an anomaly.
func findSeed(t *testing.T, anomaly string) string {
	for seed := range uint64(2000) {
		o := scenario.Draw(seed, scenario.Profile{Name: scenario.Txns, Rate: scenario.Usual})
		if o.Txns.Version > 1 || !o.Txns.OnlyEnds {
			continue
		}
		for _, k := range sim.Run(sim.Config{Options: o}).Known {
			if k.Anomaly == anomaly {
				return fmt.Sprint(seed)
			}
		}
	}
	t.Fatalf("no seed shows a %s", anomaly)
	return ""
}
