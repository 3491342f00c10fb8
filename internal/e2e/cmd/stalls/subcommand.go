package stalls

import (
	"context"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e stalls.
var Command = harness.Command{
	Name:    "stalls",
	Usage:   "BINARY [FLAG...]",
	Summary: "Measure produce latency during disruptive operations",
	Help: `Produces single records to one topic, and prints the highest latency during each disturbance next to
an undisturbed baseline. The disturbances are: creating, describing, scraping and deleting many
partitions; clients that do not read their responses; a log that nothing reads; and the restart of
another node. It takes a minute or two.

Exit code 1: a record was rejected, a node exited, or the limit of -most was exceeded.`,
	Run:   command,
	Grace: harness.Grace,
}

func command(ctx context.Context, env *harness.Env) error {
	partitions := env.Flags.Int("partitions", 2000, "number of partitions to create, describe and delete")
	most := env.Flags.Duration("most", 0, "maximum latency above the baseline (default: no limit)")
	only := env.Flags.String("only", "", "report only the disturbances whose name contains this `word`")
	nodes := env.Flags.Int("nodes", 0, "run only with 1 node or only with 3 nodes (default: both)")
	binary, _, err := env.ParseBinary(0, 0)
	if err != nil {
		return err
	}
	if *partitions < 10 {
		return harness.Usagef("-partitions is %d; expected at least 10", *partitions)
	}
	ctx, cancel := context.WithTimeout(ctx, scenarioTimeout)
	defer cancel()
	passed := true
	for _, s := range []*scenario{singleNodeScenario(*partitions), clusterScenario(*partitions)} {
		if *nodes != 0 && *nodes != s.nodes {
			continue
		}
		ok, err := s.run(ctx, binary, env.Dir, *only, *most)
		if err != nil {
			return err
		}
		passed = passed && ok
	}
	return harness.Verdict(passed, nil)
}
