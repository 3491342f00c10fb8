package cli

import (
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"odradek/sim"
	"odradek/sim/cli/shrink"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
)

// failOn is the value of --fail-on.
type failOn string

const onAny, onGuarantee failOn = "any", "guarantee"

func (f *failOn) register(cmd *cobra.Command) {
	cmd.Flags().StringVar((*string)(f), "fail-on", string(onAny), "which findings fail a run: any, or guarantee, "+
		"with which the finding of an internal rule is a warning, and the run continues; a sweep still fails if one "+
		"rule warns in at least 3 seeds and 0.5% of all")
}

func (f failOn) check() error {
	if f != "" && f != onAny && f != onGuarantee {
		return UsageError{fmt.Errorf("invalid --fail-on %q: expected any or guarantee", string(f))}
	}
	return nil
}

// warnings holds the first finding of each internal rule in a run.
type warnings []cluster.Failure

// warn returns the value of sim.Config.Warn. list may be nil.
func (f failOn) warn(list *warnings) func(cluster.Failure) {
	if f != onGuarantee {
		return nil
	}
	return func(found cluster.Failure) {
		isSame := func(w cluster.Failure) bool { return w.Oracle == found.Oracle }
		if list != nil && !slices.ContainsFunc(*list, isSame) {
			*list = append(*list, found)
		}
	}
}

func (list warnings) print(out io.Writer, seed uint64) {
	for _, w := range list {
		fmt.Fprintf(out, "warning: seed %d: internal rule %s: %s\n", seed, w.Oracle, shrink.Brief(w.Found))
	}
}

// describeClass tells a user how much a failure matters.
func describeClass(r *sim.Result) string {
	switch oracle.ClassOf(r.Oracle) {
	case oracle.Internal:
		return "class: internal rule; to see whether a guarantee is violated too, add --fail-on guarantee"
	case oracle.Simulator:
		return "class: error of the simulator, so this run gives no verdict on the broker"
	case oracle.Guarantee:
	}
	return "class: guarantee to users"
}

// printClasses counts the seeds of a sweep that have findings, by class.
func (s *sums) printClasses(out io.Writer) {
	if len(s.failures) == 0 && s.warned == 0 {
		return
	}
	counts := map[oracle.Class]int{oracle.Internal: s.warned}
	for _, f := range s.failures {
		counts[oracle.ClassOf(f.oracle)]++
	}
	fmt.Fprintf(out, "seeds by class: %d violate a guarantee, %d break an internal rule, %d have no verdict\n",
		counts[oracle.Guarantee]+counts[""], counts[oracle.Internal], counts[oracle.Simulator])
}
