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

// failure describes a seed that failed.
type failure struct {
	seed    uint64
	outcome sim.Outcome
	oracle  string
	finding string
}

// maxSeedsListed is the number of seeds that the summary lists for each oracle.
const maxSeedsListed = 8

// summarize prints the oracles that failed, each with its seeds and one finding, and the command to run next.
func summarize(out io.Writer, f *flags, failures []failure) {
	if len(failures) == 0 {
		return
	}
	slices.SortFunc(failures, func(a, b failure) int {
		return cmp.Or(cmp.Compare(b.outcome, a.outcome), strings.Compare(a.oracle, b.oracle), cmp.Compare(a.seed, b.seed))
	})
	plural := "s"
	if len(failures) == 1 {
		plural = ""
	}
	fmt.Fprintf(out, "\n%d seed%s failed\n", len(failures), plural)
	for first := 0; first < len(failures); {
		end := first
		var seeds []string
		for ; end < len(failures) && failures[end].oracle == failures[first].oracle; end++ {
			if len(seeds) < maxSeedsListed {
				seeds = append(seeds, fmt.Sprint(failures[end].seed))
			}
		}
		if more := end - first - len(seeds); more > 0 {
			seeds = append(seeds, fmt.Sprintf("and %d more", more))
		}
		finding, _, _ := strings.Cut(shrink.Brief(failures[first].finding), "\n")
		fmt.Fprintf(out, "  %-22s %s   %s\n", failures[first].oracle, strings.Join(seeds, " "), finding)
		first = end
	}
	next := f.shrinkCommandLine(failures[0].seed)
	if failures[0].oracle == determinismOracle {
		next = f.reproduce(failures[0])
	}
	fmt.Fprintf(out, "next: %s\n\n", next)
}

// reproduce returns the command that repeats a failure. Only a sweep verifies determinism.
func (f *flags) reproduce(failed failure) string {
	if failed.oracle == determinismOracle {
		return strings.Replace(f.again(failed.seed), " --seed ", fmt.Sprintf(" --seeds %d-", failed.seed), 1)
	}
	return f.again(failed.seed)
}

// shrinkCommandLine returns the command that shrinks a failing seed and writes its timeline as HTML.
func (f *flags) shrinkCommandLine(seed uint64) string {
	command := strings.Replace(f.again(seed), " --seed", " shrink --seed", 1)
	return strings.Replace(command, " --judges", "", 1) + fmt.Sprintf(" --html seed-%d.html", seed)
}
