package toolscheck

import (
	"context"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e tools-check.
var Command = harness.Command{
	Name:    "tools-check",
	Usage:   "BINARY [-v] [-rewrite]",
	Summary: "Compare the output of Kafka's tools on Odradek and Apache Kafka",
	Help: `Runs a script of Apache Kafka's command-line tools against Apache Kafka and against a node of
BINARY. The output and exit codes must be equal, except for the documented differences from Kafka.
The script is internal/e2e/cmd/toolscheck/testdata/script.txt. The short form of apply-check then
runs against the same Kafka broker.

Exit code 1: there is an undocumented difference, a rule no longer matches any difference, or
apply-check failed.
Exit code 3: Kafka's jars or the Java compiler are not available.`,
	Run: subcommand,
}

func subcommand(ctx context.Context, env *harness.Env) error {
	verbose := env.Flags.Bool("v", false, "print the output of each command")
	rewrite := env.Flags.Bool("rewrite", false, "regenerate the table of supported requests in the docs")
	binary, classpath, err := env.ParseComparison(ctx)
	if err != nil {
		return err
	}
	if err := harness.RequireJavac(); err != nil {
		return err
	}
	return harness.Verdict(check(binary, classpath, env.Dir, *verbose, *rewrite))
}
