// Package recording tests the flight recorder on real nodes, and measures its cost.
package recording

import (
	"context"
	"os"
	"strings"
	"time"

	"odradek/internal/e2e/cmd/gotests"
	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e recording-check.
var Command = harness.Command{
	Name:    "recording-check",
	Usage:   "incidents OUT | planted | cost",
	Summary: "Test and measure the flight recorder",
	Help: `Builds the source tree and tests its flight recorder on real nodes.

  incidents OUT  run five incidents, and keep their recordings, explanations and pages in OUT
  planted        kill a node with a planted bug, and turn its recording into a failing seed
  cost           measure nodes with and without the recorder in turn; needs an idle machine`,
	Run:   command,
	Grace: 5 * time.Second, // enough to stop a child process; cost ignores its context
}

func command(ctx context.Context, env *harness.Env) error {
	args, err := env.Parse(1, 2)
	if err != nil {
		return err
	}
	c := &check{Env: env}
	parts := map[string]func(context.Context) error{"planted": c.checkPlantedBug, "cost": c.cost}
	if len(args) == 2 {
		parts = map[string]func(context.Context) error{"incidents": func(ctx context.Context) error {
			return gotests.Run(ctx, env, "^TestIncident", "INCIDENTS="+env.Path(args[1]), "ODRADEK="+c.binary)
		}}
	}
	part := parts[args[0]]
	if part == nil {
		return harness.Usagef("invalid arguments: %s", strings.Join(args, " "))
	}
	if c.binary, err = env.BuildOdradek(ctx); err != nil {
		return err
	}
	return part(ctx)
}

// check is one run of the subcommand.
type check struct {
	*harness.Env
	binary string // built from the source tree
}

func (c *check) cost(context.Context) error {
	if err := os.Setenv("PPROF_TMPDIR", c.Dir); err != nil {
		return err
	}
	return measureCost(c.binary, c.Dir)
}
