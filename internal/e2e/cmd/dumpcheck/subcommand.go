package dumpcheck

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e dump-check.
var Command = harness.Command{
	Name:    "dump-check",
	Usage:   "BINARY",
	Summary: "Read a node's files with Apache Kafka's DumpLogSegments",
	Help: `Runs a node with small segments, then reads every file that it wrote with Apache Kafka's
DumpLogSegments. The workload covers all codecs, idempotent and plain producers, franz-go and kcat,
deleted topics, metadata snapshots, and a SIGKILL between two rounds.

The check passes if the tool succeeds, writes nothing to stderr, reports no problem, and prints the
records and offsets that were produced. One flipped byte in a copy must make both the tool and
odradek dump --verify fail.

Exit code 3: Kafka's jars are not available.`,
	Run: command,
}

func command(ctx context.Context, env *harness.Env) error {
	binary, classpath, err := env.ParseComparison(ctx)
	if err != nil {
		return err
	}
	return check(binary, &tool{classpath: classpath}, env.Dir)
}

// KafkaDirCommand is scripts/e2e kafka-dir-check.
var KafkaDirCommand = harness.Command{
	Name:    "kafka-dir-check",
	Usage:   "[-before] BINARY [CASES [DIR]]",
	Summary: "Open the data directories of Apache Kafka, and hand them back",
	Help: `Kafka writes a data directory with every codec, idempotent and plain records, deleted records and
topics, compaction, retention, transactions, a group, a quota and a credential. A node of BINARY
opens the directory and must show the same topic ids, offsets and records to Kafka's consumer and a
third-party client. The node then writes, deletes and stops. DumpLogSegments must read every file
without a problem, and a restarted Kafka must show the same data, configs and group offsets.

CASES is a comma-separated list or "all"; the default is clean,kill,4.2. DIR keeps the directories.
  clean            Kafka shuts down gracefully and has written snapshots
  kill             Kafka receives SIGKILL and has a dynamic quorum
  plain            Kafka has neither snapshots nor a dynamic quorum
  4.3 4.2 4.0 3.3  Kafka formats the directory with an older metadata.version
  formatted        Kafka only formats the directory
  standalone       the same, with --standalone
  ours             a node of BINARY creates the directory
  journal          the same, and the node is killed while records exist only in its journal; Kafka
                   must fail to start until odradek recover has run
  journal-dirs     the same, with two log directories
  journal-off      the node is killed with log.write.behind.enable=false; Kafka must start
  tiered           a node of BINARY enables and then disables tiered storage and backup
  compacted        Kafka's cleaner has compacted a topic
  swap             the same, and Kafka stops while it swaps in a compacted segment
  orders           BINARY, each release and Kafka write to one directory in every order of three,
                   with kills and with graceful shutdowns; takes minutes

Exit code 1: something differs.
Exit code 3: Kafka's jars or the commits of the releases are not available.`,
	Run: kafkaDirCommand,
}

func kafkaDirCommand(ctx context.Context, env *harness.Env) error {
	before := env.Flags.Bool("before", false, "use the Kafka release before the newest")
	binary, args, err := env.ParseBinary(0, 2)
	if err != nil {
		return err
	}
	cases, dir := "clean,kill,4.2", filepath.Join(env.Dir, "cases")
	if len(args) > 0 && args[0] != "" {
		cases = args[0]
	}
	if len(args) > 1 {
		dir = env.Path(args[1])
	}
	var jars []string
	if *before {
		jars = []string{"-before"}
	}
	classpath, err := env.Classpath(ctx, jars...)
	if err != nil {
		return err
	}
	released := filepath.Join(env.Dir, "released")
	if cases == "all" || slices.Contains(strings.Split(cases, ","), "orders") {
		if err := buildReleases(ctx, env, released); err != nil {
			return err
		}
	}
	return checkKafka(binary, &tool{classpath: classpath}, dir, released, cases)
}

// buildReleases compiles each release into dir, named after its commit.
func buildReleases(ctx context.Context, env *harness.Env, dir string) error {
	commits, err := env.Releases()
	if err != nil {
		return err
	}
	for _, commit := range commits {
		tree, err := env.Extract(ctx, commit)
		if err != nil {
			return err
		}
		if err := env.Build(ctx, tree, filepath.Join(dir, commit)); err != nil {
			return err
		}
	}
	return nil
}
