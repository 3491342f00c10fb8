package clientcheck

import (
	"context"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e client-check.
var Command = harness.Command{
	Name:    "client-check",
	Usage:   "BINARY",
	Summary: "Compare the Go client's results on Odradek and Apache Kafka",
	Help: `Runs one clientlib script against a node of BINARY and against Apache Kafka, and compares the
results line by line. The script covers admin requests, producing with each codec, consuming and
errors.

Exit code 1: a line differs, or a broker did not start.
Exit code 3: Kafka's jars are not available.`,
	Run: command,
}

func command(ctx context.Context, env *harness.Env) error {
	binary, classpath, err := env.ParseComparison(ctx)
	if err != nil {
		return err
	}
	return check(binary, classpath, env.Dir)
}
