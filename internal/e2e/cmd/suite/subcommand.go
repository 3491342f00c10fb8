package suite

import (
	"context"
	"strings"
	"time"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e kafka-suite.
var Command = harness.Command{
	Name:    "kafka-suite",
	Usage:   "BINARY [FLAG...] [PART | CLASS | CLASS.TEST]...",
	Summary: "Run Apache Kafka's integration tests against Odradek",
	Help: `Runs Apache Kafka's integration tests from its published jars, with nodes of BINARY in place of its
servers. Without a name it runs all tests, which takes an hour on two cores. PART is clients, tools,
core, transactions, server, storage, connect, mirror or streams.

Example: scripts/kafka-suite BINARY TopicCommandTest 'TransactionsTest.testBasic*'

Exit code 1: a test fails that internal/e2e/cmd/suite/not-passing.txt does not list, or a listed
test passes.
Exit code 3: Kafka's jars or the Java compiler are not available.`,
	Run:           command,
	Grace:         harness.Grace,
	KeepOnFailure: true,
}

func command(ctx context.Context, env *harness.Env) (err error) {
	o, f := options{root: env.Tree(".")}, env.Flags
	f.StringVar(&o.results, "results", "", "keep results and logs in this `directory`; a second run resumes the first")
	f.StringVar(&o.rerunPattern, "again", "", "rerun the tests whose line in results.tsv matches this `regexp`")
	f.StringVar(&o.shard, "shard", "1/1", "run every Nth selected class, starting with the Ith, as `I/N`")
	f.IntVar(&o.jobs, "jobs", 4, "number of test classes that run in parallel")
	f.DurationVar(&o.testTimeout, "limit", 6*time.Minute, "timeout of one test; a listed test gets an eighth of it")
	f.BoolVar(&o.useKafka, "kafka", false, "run the tests with Kafka's own servers, and list the failures")
	f.BoolVar(&o.noRetry, "once", false, "do not retry an unlisted test that fails")
	f.BoolVar(&o.evaluateOnly, "look", false, "run nothing; evaluate the existing results")
	f.BoolVar(&o.writeDocs, "write", false, "update the table in the docs and the figure in README.md")
	var names []string
	if o.binary, names, err = env.ParseBinary(0, harness.Many); err != nil {
		return err
	}
	if err := harness.RequireJavac(); err != nil {
		return err
	}
	classpath, err := env.Classpath(ctx, "-tests")
	if err != nil {
		return err
	}
	o.jars, _, _ = strings.Cut(classpath, "/*:")
	if o.classDir, err = compile(ctx, env, o.jars); err != nil {
		return err
	}
	if o.results = env.Path(o.results); o.results == "" {
		o.results = env.Dir
	}
	return run(ctx, &o, names)
}
