package boards

import (
	"context"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e boards.
var Command = harness.Command{
	Name:    "boards",
	Usage:   "BOARD.json...",
	Summary: "List the panels of Grafana dashboards that show no data",
	Help: `Builds and starts a node, scrapes it with Prometheus, runs the query of every panel in the given
Grafana dashboards, and lists the panels that show no data. It takes a minute.

The repository contains no dashboards. Examples are dashboard 7589 on grafana.com and
strimzi-kafka.json from the Strimzi examples.

Exit code 3: Prometheus is missing.`,
	Run:   command,
	Grace: harness.Grace,
}

func command(ctx context.Context, env *harness.Env) error {
	files, err := env.Parse(1, harness.Many)
	if err != nil {
		return err
	}
	if err := harness.Require("prometheus", "apt-get install prometheus"); err != nil {
		return err
	}
	for i, file := range files {
		files[i] = env.Path(file)
	}
	binary, err := env.BuildOdradek(ctx)
	if err != nil {
		return err
	}
	return run(ctx, binary, env.Dir, files)
}
