package beside

import (
	"context"
	"flag"
	"fmt"
	"regexp"
	"strings"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e beside-kafka.
var Command = harness.Command{
	Name:    "beside-kafka",
	Usage:   "BINARY [NODES] [FLAG...] | --all BINARY",
	Summary: "Replace the nodes of an Apache Kafka cluster under load, and roll back",
	Help: `Replaces NODES nodes (default: all) of an Apache Kafka cluster with BINARY, one at a time, and then
rolls back to Kafka. Each node keeps its directories and server.properties. Producers write with
acks=all throughout.

Exit code 1: a record was lost, duplicated or moved, replicas differ, a node did not get in sync, a
client failed, or Kafka logged a fatal error.
Exit code 3: Kafka's jars are not available.`,
	Run:           rollCommand,
	Grace:         harness.Grace,
	KeepOnFailure: true,
}

// variants are the runs of --all.
var variants = []string{
	"-tools", "-kill", "-clients", "-secure -clients -tools", "-apart -clients", "-apart -secure -kill",
	"-dynamic -clients", "-dynamic -apart -secure", "-share", "-share -kill",
	"-version 4.0.1 -clients", "-version 4.1.1 -clients", "-version 4.2.0 -clients", "-version 4.3.1 -clients",
}

func (p *plan) defineFlags(f *flag.FlagSet) {
	f.BoolVar(&p.kill, "kill", false, "stop nodes with SIGKILL")
	f.BoolVar(&p.kafkaOnly, "kafka", false, "replace Kafka with Kafka, as a baseline")
	f.BoolVar(&p.dedicatedControllers, "apart", false,
		"run three brokers and three controllers instead of three combined nodes")
	f.BoolVar(&p.secure, "secure", false, "use SASL over TLS for all connections, and check ACLs on Kafka and Odradek")
	f.BoolVar(&p.clients, "clients", false, "also run both group protocols, transactions and Kafka Streams;\n"+
		"each must read every record exactly once")
	f.BoolVar(&p.share, "share", false, "also run share groups with dead letters, and doctor --join")
	f.BoolVar(&p.tools, "tools", false, "check that Kafka's tools print the same through Kafka and Odradek brokers")
	f.BoolVar(&p.dynamic, "dynamic", false, "use a dynamic quorum (kraft.version 1); see also voters-check")
	f.StringVar(&p.dir, "dir", "", "keep the cluster in this `directory` (default: a temporary one)")
	f.StringVar(&p.release, "release", "", "format with this metadata `release` (default: Kafka's newest)")
}

// newerMetadata matches the Kafka versions whose default metadata version Odradek rejects.
var newerMetadata = regexp.MustCompile(`^4\.[5-9]`)

func rollCommand(ctx context.Context, env *harness.Env) (err error) {
	var p plan
	p.defineFlags(env.Flags)
	all := env.Flags.Bool("all", false, "run every variant in turn; takes most of an hour on two cores")
	version := env.Flags.String("version", "", "run Kafka's nodes with this `version`, such as 4.0.1")
	var args []string
	if p.binary, args, err = env.ParseBinary(0, 1); err != nil {
		return err
	}
	if *all {
		if len(args) > 0 || env.Flags.NFlag() > 1 {
			return harness.Usagef("--all takes only BINARY")
		}
		return runVariants(ctx, env, p.binary)
	}
	if harness.Numbers(args, &p.nodes) != nil || p.nodes > 6 {
		return harness.Usagef("NODES is %q; expected 1 to 6", args[0])
	}
	if p.share && (p.secure || p.dedicatedControllers || *version != "") {
		return harness.Usagef("-share cannot be combined with -secure, -apart or -version")
	}
	if p.classpath, err = env.Classpath(ctx); err != nil {
		return err
	}
	if p.nodeClasspath = p.classpath; *version != "" {
		if p.nodeClasspath, err = env.Classpath(ctx, "-version", *version); err != nil {
			return err
		}
	}
	if newerMetadata.MatchString(*version) {
		p.release = "4.4"
	}
	if p.dir = env.Path(p.dir); p.dir == "" {
		p.dir = env.Dir
	}
	c, err := startKafka(ctx, p)
	defer c.killAll()
	if err != nil {
		return err
	}
	return c.rollUnderLoad(ctx)
}

func runVariants(ctx context.Context, env *harness.Env, binary string) error {
	passed := true
	for _, flags := range variants {
		fmt.Println("==", flags)
		if env.Subcommand(ctx, append([]string{"beside-kafka", binary}, strings.Fields(flags)...)...) != nil {
			fmt.Println("FAILED:", flags)
			passed = false
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return harness.Verdict(passed, nil)
}
