package differ

import (
	"context"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e differ.
var Command = harness.Command{
	Name:    "differ",
	Usage:   "BINARY [FLAG...]",
	Summary: "Compare the responses of Odradek and Apache Kafka to random requests",
	Help: `Sends the same seeded sequence of random requests, as raw bytes, to Apache Kafka and to a node of
BINARY. The responses must be equal, except for the documented differences from Kafka.

Exit code 1: there is an undocumented difference. The output has the command that reproduces it.
Exit code 3: Kafka's jars are not available.`,
	Run: command,
}

func command(ctx context.Context, env *harness.Env) error {
	seed := env.Flags.Uint64("seed", 1, "seed of the sequence")
	requests := env.Flags.Int("requests", 2000, "number of requests")
	texts := env.Flags.Bool("texts", false, "list the error messages that differ; they do not fail the run")
	most := env.Flags.Int("most", 8, "stop after this many requests with undocumented differences")
	acls := env.Flags.Bool("rights", false, "send the requests as a user whose ACLs allow only some of them")
	share := env.Flags.Bool("share", false, "send the requests of share groups instead of the others")
	verbose := env.Flags.Bool("v", false, "print each request")
	binary, classpath, err := env.ParseComparison(ctx)
	if err != nil {
		return err
	}
	if *share && *acls {
		return harness.Usagef("-share cannot be combined with -rights")
	}
	return harness.Verdict(differ(binary, classpath, env.Dir, *seed, *requests, *most, *texts, *verbose, *acls,
		*share))
}
