// Command cmd is the end-to-end test program. Start it with scripts/e2e, which builds it and tells
// it where the source tree is. Each package below this directory holds one or more subcommands.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"odradek/internal/e2e/cmd/applycheck"
	"odradek/internal/e2e/cmd/apps"
	"odradek/internal/e2e/cmd/availability"
	"odradek/internal/e2e/cmd/avrocheck"
	"odradek/internal/e2e/cmd/beside"
	"odradek/internal/e2e/cmd/boards"
	"odradek/internal/e2e/cmd/chart"
	"odradek/internal/e2e/cmd/clientcheck"
	"odradek/internal/e2e/cmd/clientrace"
	"odradek/internal/e2e/cmd/containers"
	"odradek/internal/e2e/cmd/differ"
	"odradek/internal/e2e/cmd/dumpcheck"
	"odradek/internal/e2e/cmd/failover"
	"odradek/internal/e2e/cmd/gotests"
	"odradek/internal/e2e/cmd/history"
	"odradek/internal/e2e/cmd/kafkaclasses"
	"odradek/internal/e2e/cmd/mirrorcheck"
	"odradek/internal/e2e/cmd/moves"
	"odradek/internal/e2e/cmd/pictures"
	"odradek/internal/e2e/cmd/powerloss"
	"odradek/internal/e2e/cmd/quotas"
	"odradek/internal/e2e/cmd/recording"
	"odradek/internal/e2e/cmd/sharecheck"
	"odradek/internal/e2e/cmd/stalls"
	"odradek/internal/e2e/cmd/suite"
	"odradek/internal/e2e/cmd/tiercheck"
	"odradek/internal/e2e/cmd/toolscheck"
	"odradek/internal/e2e/cmd/torture"
	"odradek/internal/e2e/cmd/writepath"
	"odradek/internal/e2e/harness"
)

var commands = []harness.Command{
	applycheck.Command, avrocheck.Command,
	beside.Command, boards.Command, chart.Command, clientcheck.Command, clientrace.Command, containers.Command,
	differ.Command, dumpcheck.Command, failover.Command, gotests.ForeignClients, history.Command, kafkaclasses.Command,
	dumpcheck.KafkaDirCommand, suite.Command, chart.KubernetesCommand, moves.Command, pictures.Command,
	powerloss.Command, quotas.Command, recording.Command, sharecheck.Command, stalls.Command, gotests.Streams,
	toolscheck.Command, torture.Command, beside.VotersCommand,
	beside.ShareCommand, tiercheck.Command, tiercheck.DrillCommand, apps.Flink, apps.Debezium, mirrorcheck.Command,
	writepath.Command, availability.HalfDead, availability.LeaderChanges, availability.Remedies,
	availability.Matrix,

	powerloss.Worker, sharecheck.Worker, torture.Worker, torture.Relay, availability.Worker, // internal
	availability.MatrixWorker,
}

func main() {
	root := os.Getenv("ODRADEK_TREE")
	if root == "" {
		fmt.Fprintln(os.Stderr, "e2e: ODRADEK_TREE is not set; start this program with scripts/e2e")
		os.Exit(harness.ExitUsage)
	}
	workDir, err := os.Getwd()
	if err == nil { // the subcommands open client programs and docs relative to the module
		err = os.Chdir(filepath.Join(root, "internal/e2e"))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		os.Exit(harness.ExitFailed)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	program := harness.Program{Commands: commands, Root: root, WorkDir: workDir, Stdout: os.Stdout, Stderr: os.Stderr}
	code := program.Run(ctx, os.Args[1:])
	stop()
	os.Exit(code)
}
