package beside

import (
	"context"
	"fmt"
	"strings"

	"odradek/internal/e2e/harness"
)

// VotersCommand is scripts/e2e voters-check.
var VotersCommand = harness.Command{
	Name:    "voters-check",
	Usage:   "BINARY [SCENARIO...]",
	Summary: "Add, remove and replace controllers under load",
	Help: `Changes the voters of a controller quorum while producers write with acks=all to three brokers. By
default it runs every scenario except elections, which takes ten minutes on two cores.

Scenarios:
  ours           grow from one voter to three and five, remove the first two, and lose two disks,
                 alternating between kafka-metadata-quorum and odradek quorum
  kafka-first    the same, with Apache Kafka as the first controller, a later one and a broker
  ours-first     the same, with Apache Kafka as two later controllers and a broker
  formats        Kafka and Odradek each start on directories that the other formatted with
                 --standalone and --initial-controllers
  static         a static voter loses its disk (serve --replace); then upgrade kraft.version and
                 change the voters
  static-mix     the same, with one Apache Kafka controller
  kubernetes     scale the pods of kubernetes.yaml to three and five, remove and restart them
  lost-volume    the pod that started the quorum loses its volume; waits for a minute
  lost-majority  two of three disks are lost; restore the quorum as the manual describes
  elections      measure the elections of five voters, with and without earlier voter changes
The last four need no Java.

Exit code 1: the voter set is wrong, a record was lost, duplicated or moved, a tool failed, or a
node logged a fatal error.
Exit code 3: Kafka's jars are not available.`,
	Run:           votersCommand,
	Grace:         harness.Grace,
	KeepOnFailure: true,
}

var defaultScenarios = []string{"ours", "kafka-first", "ours-first", "formats", "static", "static-mix", "kubernetes",
	"lost-volume", "lost-majority"}

func votersCommand(ctx context.Context, env *harness.Env) error {
	binary, names, err := env.ParseBinary(0, harness.Many)
	if err != nil {
		return err
	}
	if len(names) == 1 {
		return runScenario(ctx, env, binary, names[0])
	}
	if len(names) == 0 {
		names = defaultScenarios
	}
	passed := true
	for _, name := range names { // each in its own process: a failed one leaves its clients running
		err := env.Subcommand(ctx, "voters-check", binary, name)
		if harness.Code(err) == harness.ExitMissing || ctx.Err() != nil {
			return err
		}
		passed = passed && err == nil
	}
	return harness.Verdict(passed, nil)
}

func runScenario(ctx context.Context, env *harness.Env, binary, name string) (err error) {
	fmt.Println("==", name)
	p := plan{binary: binary, dir: env.Dir, scenario: name,
		example: env.Tree("internal/packages/files/kubernetes.yaml")}
	if name != "kubernetes" && name != "elections" && !strings.HasPrefix(name, "lost-") {
		if p.classpath, err = env.Classpath(ctx); err != nil {
			return err
		}
	}
	p.nodeClasspath = p.classpath
	if err = runOnQuorum(ctx, p); err != nil {
		fmt.Println("FAILED:", name)
	}
	return err
}
