package clientrace

import (
	"context"
	"os"
	"runtime/pprof"
	"slices"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e client-race.
var Command = harness.Command{
	Name:    "client-race",
	Usage:   "BINARY [FLAG...]",
	Summary: "Benchmark the Go client against franz-go",
	Help: `Measures the producer and consumer of clientlib against those of franz-go. Both use the same node
and records in alternating rounds, and the table shows medians. A ratio above 1 means that clientlib
is faster. Compare only the ratios of one run.`,
	Run: command,
}

func command(_ context.Context, env *harness.Env) error {
	rounds := env.Flags.Int("rounds", 5, "rounds for each setting and client")
	scale := env.Flags.Int("scale", 100, "percentage of the usual number of records")
	profile := env.Flags.String("cpuprofile", "", "write a CPU profile of the clients to this `file`")
	only := env.Flags.String("only", "", "run only this `client`: clientlib or franz-go")
	binary, _, err := env.ParseBinary(0, 0)
	if err != nil {
		return err
	}
	if *only != "" {
		sides = slices.DeleteFunc(sides, func(s side) bool { return s.name != *only })
	}
	if *profile != "" {
		file, err := os.Create(env.Path(*profile))
		if err != nil {
			return err
		}
		defer file.Close()
		if err := pprof.StartCPUProfile(file); err != nil {
			return err
		}
		defer pprof.StopCPUProfile()
	}
	return race(binary, env.Dir, *rounds, *scale)
}
