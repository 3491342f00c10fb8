package cli

import (
	"bytes"
	"os"
	"testing"

	"odradek/sim"
	"odradek/sim/scenario"
)

// TestSummary checks that failures are grouped by oracle, that records appear under their names, and that the next
// command is printed.
func TestSummary(t *testing.T) {
	var out bytes.Buffer
	f := &flags{profile: "brief"}
	var err error
	if f.drawn, err = scenario.ParseProfile("brief", scenario.Standard.Rate); err != nil {
		t.Fatal(err)
	}
	summarize(&out, f, []failure{{48, sim.Correctness, "durable", "an acknowledged batch is not on the disk"},
		{58, sim.Correctness, "R4", "other"}, {5, sim.Correctness, "R4", "t0-0: offset 0 held 8589934593 and 4294967297\nmore"}})
	want := `
3 seeds failed
  R4                     5 58   t0-0: offset 0 held c1-000001 and c0-000001
  durable                48   an acknowledged batch is not on the disk
next: ` + quoted(os.Args[0]) + ` sim shrink --seed 5 --profile brief --html seed-5.html

`
	if out.String() != want {
		t.Errorf("%s\nwant%s", out.String(), want)
	}
	out.Reset()
	if summarize(&out, f, nil); out.Len() > 0 {
		t.Errorf("want no output without failures, got %s", out.String())
	}
}

func TestReproduceLineQuotesTheEditFile(t *testing.T) {
	if got := (&flags{edit: "a b.json"}).edited(); got != " --edit 'a b.json'" {
		t.Error(got)
	}
}
