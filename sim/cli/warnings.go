package cli

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"odradek/sim"
)

// A sweep fails if one internal rule warns in at least minWarnedSeeds seeds, and in one of warnedShare seeds (0.5%).
// False alarms are much rarer than that (design record 130).
const minWarnedSeeds, warnedShare = 3, 200

// ruleWarnings holds the warnings of a sweep by the name of their rule, one for each seed.
type ruleWarnings map[string][]failure

func (r ruleWarnings) add(seed uint64, list warnings) {
	for _, w := range list {
		r[w.Oracle] = append(r[w.Oracle], failure{seed, w.Outcome, w.Oracle, w.Found})
	}
}

// repeated returns the rules that warn too often for a sweep with so many seeds, in alphabetical order.
func (r ruleWarnings) repeated(seeds int) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r)), func(rule string) bool {
		return len(r[rule]) < minWarnedSeeds || len(r[rule])*warnedShare < seeds
	})
}

// print names each repeated rule, with the command that reports its lowest seed in full.
func (r ruleWarnings) print(out io.Writer, f *flags, seeds int) {
	strict := *f
	strict.failOn = onAny
	for _, rule := range r.repeated(seeds) {
		first := slices.MinFunc(r[rule], func(a, b failure) int { return cmp.Compare(a.seed, b.seed) })
		fmt.Fprintf(out, "FAILED internal rule %s: it warns in %d of %d seeds, too often for a false alarm\n    %s\n",
			rule, len(r[rule]), seeds, strict.reproduce(first))
	}
}

// verdict returns the failure of a sweep because of repeated warnings. Its Outcome is OK if there is none.
func (r ruleWarnings) verdict(seeds int) Failure {
	rules, worst := r.repeated(seeds), sim.OK
	for _, rule := range rules {
		for _, w := range r[rule] {
			worst = max(worst, w.outcome)
		}
	}
	return Failure{worst, "internal rules warn repeatedly: " + strings.Join(rules, ", ")}
}
