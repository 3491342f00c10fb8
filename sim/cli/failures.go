package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"odradek/sim"
	"odradek/sim/cli/shrink"
)

// failure is a seed that failed.
type failure struct {
	seed    uint64
	outcome sim.Outcome
	oracle  string
	found   string
}

// seedsNamed is how many seeds of one oracle a summary names.
const seedsNamed = 8

// summarize tells which oracles fired, each with its seeds and one finding, and what to type next.
func summarize(out io.Writer, f *flags, failures []failure) {
	if len(failures) == 0 {
		return
	}
	slices.SortFunc(failures, func(a, b failure) int {
		return cmp.Or(cmp.Compare(b.outcome, a.outcome), strings.Compare(a.oracle, b.oracle), cmp.Compare(a.seed, b.seed))
	})
	several := "s"
	if len(failures) == 1 {
		several = ""
	}
	fmt.Fprintf(out, "\n%d seed%s failed\n", len(failures), several)
	for first := 0; first < len(failures); {
		end := first
		var seeds []string
		for ; end < len(failures) && failures[end].oracle == failures[first].oracle; end++ {
			if len(seeds) < seedsNamed {
				seeds = append(seeds, fmt.Sprint(failures[end].seed))
			}
		}
		if more := end - first - len(seeds); more > 0 {
			seeds = append(seeds, fmt.Sprintf("and %d more", more))
		}
		finding, _, _ := strings.Cut(shrink.Named(failures[first].found), "\n")
		fmt.Fprintf(out, "  %-22s %s   %s\n", failures[first].oracle, strings.Join(seeds, " "), finding)
		first = end
	}
	fmt.Fprintf(out, "next: %s\n\n", f.shrinks(failures[0].seed))
}

// shrinks is the command that makes a failing seed small, and tells it as a story.
func (f *flags) shrinks(seed uint64) string {
	again := strings.Replace(f.again(seed), " --seed", " shrink --seed", 1)
	return strings.Replace(again, " --judges", "", 1) + fmt.Sprintf(" --html seed-%d.html", seed)
}
