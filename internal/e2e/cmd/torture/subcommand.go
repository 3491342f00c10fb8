// Package torture runs clients against a three-node cluster under faults and checks the result.
package torture

import (
	"context"
	"time"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e torture.
var Command = harness.Command{
	Name:    "torture",
	Usage:   "BINARY MINUTES [ROUND]",
	Summary: "Check client histories while a three-node cluster suffers faults",
	Help: `Runs three nodes of BINARY for MINUTES, in network namespaces joined by a bridge. The nodes are
killed, paused, restarted, partitioned in each direction, delayed by a relay, and run out of disk
space. Faults affect one node at a time, but sometimes all three nodes are killed at once.

Clients of clientlib, franz-go and librdkafka record their operations and responses. Four more
clients consume as one group: no acknowledged commit may be lost and no record skipped. Another four
write one record for each record they read, in transactions: each input must yield one output.

After each ROUND (default 90s), odradek check verifies the history, and every acknowledged record is
compared with a final read.

Namespaces and the small file system need root. Without root, the nodes run on loopback, the relay
partitions them, and no disk fills up.

Exit code 1: acknowledged data was lost, duplicated or moved, a history failed the check, or the
cluster did not recover. The data, histories and pages are kept.
Exit code 3: cgo, which librdkafka needs, is not available.`,
	Run:           subcommand,
	Grace:         harness.Grace,
	KeepOnFailure: true,
}

// Worker is the test itself. cleanup.sh runs it, and removes its namespaces even if it crashes.
var Worker = harness.Command{Name: "torture-worker", Usage: "BINARY DIR TAG SUBNET", Run: worker, Grace: harness.Grace}

// Relay forwards the traffic of one node, inside the node's namespace.
var Relay = harness.Command{Name: "torture-relay", Usage: "LISTEN=TARGET...", Run: relayCommand}

func subcommand(ctx context.Context, env *harness.Env) error {
	binary, args, err := env.ParseBinary(1, 2)
	if err != nil {
		return err
	}
	lasts, err := time.ParseDuration(args[0] + "m")
	if err != nil {
		return harness.Usagef("MINUTES is %q; expected a number", args[0])
	}
	round, err := time.ParseDuration(append(args, "90s")[1])
	if err != nil {
		return harness.Usagef("ROUND: %v", err)
	}
	if !haveCgo {
		return harness.ErrNoCgo
	}
	return env.Script(ctx, "internal/e2e/cmd/torture/cleanup.sh", binary, "-for="+lasts.String(),
		"-round="+round.String())
}

func worker(ctx context.Context, env *harness.Env) error {
	lasts := env.Flags.Duration("for", time.Minute, "how long to inject faults")
	round := env.Flags.Duration("round", 90*time.Second, "length of one history")
	binary, args, err := env.ParseBinary(3, 3)
	if err != nil {
		return err
	}
	return run(ctx, binary, args[0], args[1], args[2], *lasts, *round)
}

func relayCommand(_ context.Context, env *harness.Env) error {
	pairs, err := env.Parse(1, harness.Many)
	if err != nil {
		return err
	}
	return runRelay(pairs)
}
