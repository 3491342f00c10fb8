package powerloss

import (
	"context"
	"os"
	"strconv"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e power-loss.
var Command = harness.Command{
	Name:    "power-loss",
	Usage:   "BINARY [COPIES]",
	Summary: "Simulate a power loss on a real file system",
	Help: `A node writes to an ext4 file system in an image file. The check takes COPIES (default 5) reflink
copies of the image. Like a disk after a power loss, a copy contains the synced data but not the
page cache. A node started on each copy must have every record that was acknowledged before.

Exit code 3: you are not root, or xfsprogs is missing.`,
	Run:   command,
	Grace: harness.Grace,
}

// Worker is the part of the check that mounts.sh runs once the file systems are mounted.
var Worker = harness.Command{Name: "power-loss-worker", Usage: "BINARY DIR COPIES", Run: worker}

// partitions each have a producer with one record in flight.
const partitions = 64

func command(ctx context.Context, env *harness.Env) error {
	binary, args, err := env.ParseBinary(0, 1)
	if err != nil {
		return err
	}
	copies := 5
	if err := harness.Numbers(args, &copies); err != nil {
		return err
	}
	if os.Geteuid() != 0 {
		return harness.Missingf("mounting file systems needs root")
	}
	if err := harness.Require("mkfs.xfs", "apt-get install xfsprogs"); err != nil {
		return err
	}
	return env.Script(ctx, "internal/e2e/cmd/powerloss/mounts.sh", binary, strconv.Itoa(copies))
}

func worker(_ context.Context, env *harness.Env) error {
	binary, args, err := env.ParseBinary(2, 2)
	if err != nil {
		return err
	}
	var copies int
	if err := harness.Numbers(args[1:], &copies); err != nil {
		return err
	}
	return run(binary, args[0], partitions, copies)
}
