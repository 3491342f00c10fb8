package cli

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"odradek/sim"
	"odradek/sim/cluster"
)

func TestSweepFailsIfARuleWarnsRepeatedly(t *testing.T) {
	f := *briefFlags
	f.failOn = onGuarantee
	for _, c := range []struct {
		seeds int
		rules string // one for each seed that warns
		fails bool
	}{
		{10, "L4 L4", false}, {10, "L4 L4 L5 L5", false}, {10, "L4 L4 L4", true},
		{600, "L4 L4 L4", true}, {601, "L4 L4 L4", false},
	} {
		var out bytes.Buffer
		s, rules := newSums(&out, &out), strings.Fields(c.rules)
		for i := range c.seeds {
			j := &job{seed: uint64(100 + i)}
			if i < len(rules) {
				warn := f.failOn.warn(&j.warned)
				for range 3 { // a seed counts once
					warn(cluster.Failure{Outcome: sim.Liveness, Oracle: rules[i]})
				}
			}
			s.add(j, &f)
		}
		s.rules.print(&out, &f, s.seeds)
		var failed Failure
		if fails := errors.As(s.verdict(), &failed); fails != c.fails || fails && failed.ExitCode() != 21 {
			t.Errorf("%+v: the verdict is %v", c, s.verdict())
		}
		want := fmt.Sprintf("rule L4: it warns in 3 of %d seeds, too often for a false alarm\n    %s\n", c.seeds,
			briefFlags.again(100))
		if strings.Contains(out.String(), want) != c.fails {
			t.Errorf("%+v: the output is:\n%s", c, out.String())
		}
	}
}
