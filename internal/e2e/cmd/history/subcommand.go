// Package history records what clients do and receive while a node is killed and paused.
package history

import (
	"context"
	"path/filepath"
	"time"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e history-check.
var Command = harness.Command{
	Name:    "history-check",
	Usage:   "BINARY [OPERATIONS]",
	Summary: "Record and check a client history while a node is killed and paused",
	Help: `Runs franz-go and librdkafka clients against a node of BINARY that is repeatedly killed (SIGKILL)
and paused (SIGSTOP). It records every operation and response, and verifies the history with
odradek check. OPERATIONS is the number of produce operations. The default, 100000, takes a minute.

Exit code 22: a guarantee was violated. The history and Porcupine's pages are kept.
Exit code 3: cgo, which librdkafka needs, is not available.`,
	Run:           command,
	Grace:         harness.Grace,
	KeepOnFailure: true,
}

// timeout ends a run that hangs.
const timeout = 10 * time.Minute

func command(ctx context.Context, env *harness.Env) error {
	binary, args, err := env.ParseBinary(0, 1)
	if err != nil {
		return err
	}
	operations := 100_000
	if err := harness.Numbers(args, &operations); err != nil {
		return err
	}
	file := filepath.Join(env.Dir, "history.jsonl")
	recording, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := run(recording, binary, env.Dir, operations, file); err != nil {
		return err
	}
	return harness.Forward(env.Command(ctx, binary, "check", "--html", filepath.Join(env.Dir, "pages"), file).Run())
}
