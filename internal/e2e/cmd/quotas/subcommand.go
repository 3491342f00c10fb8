// Package quotas measures the rates that clients get under quotas, and the cost of quotas.
package quotas

import (
	"context"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e quotas.
var Command = harness.Command{
	Name:    "quotas",
	Usage:   "BINARY rates|cost",
	Summary: "Measure quotas on Odradek and Apache Kafka",
	Help: `Sets quotas with kafka-configs, and runs Kafka's load tools against a node of BINARY and against
Apache Kafka.

  rates  the rate that throttled clients get in a minute, relative to their quota; takes 3 minutes
  cost   the produce rate with quotas that no client reaches, relative to the rate without quotas;
         needs an idle machine

Exit code 1: a client of the Odradek node did not get its quota.
Exit code 3: Kafka's jars are not available.`,
	Run: command,
}

func command(ctx context.Context, env *harness.Env) error {
	binary, args, err := env.ParseBinary(1, 1)
	if err != nil {
		return err
	}
	part := map[string]func(binary, classpath, dir string) error{"rates": rates, "cost": cost}[args[0]]
	if part == nil {
		return harness.Usagef("unknown measurement %q", args[0])
	}
	classpath, err := env.Classpath(ctx, "-before")
	if err != nil {
		return err
	}
	return part(binary, classpath, env.Dir)
}
