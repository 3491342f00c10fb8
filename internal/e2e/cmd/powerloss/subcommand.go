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
	Usage:   "[-fs ext4|xfs] BINARY [COPIES]",
	Summary: "Simulate a power loss on a real file system",
	Help: `A node writes to a file system in an image file. The check takes COPIES (default 5) reflink copies
of the image. Like a disk after a power loss, a copy contains the synced data but not the page
cache. A node started on each copy must have every record that was acknowledged before. Every second
copy is first passed to odradek recover.

Exit code 3: you are not root, or xfsprogs is missing.`,
	Run:   command,
	Grace: harness.Grace,
}

// Worker is the part of the check that mounts.sh runs once the file systems are mounted.
var Worker = harness.Command{Name: "power-loss-worker", Usage: "BINARY DIR COPIES FS", Run: worker}

// partitions each have a producer with one record in flight.
const partitions = 64

func command(ctx context.Context, env *harness.Env) error {
	fs := env.Flags.String("fs", "ext4", "file system of the node: ext4 or xfs")
	binary, args, err := env.ParseBinary(0, 1)
	if err != nil {
		return err
	}
	if *fs != "ext4" && *fs != "xfs" {
		return harness.Usagef("invalid -fs %s: expected ext4 or xfs", *fs)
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
	return env.Script(ctx, "internal/e2e/cmd/powerloss/mounts.sh", binary, strconv.Itoa(copies), *fs)
}

func worker(_ context.Context, env *harness.Env) error {
	binary, args, err := env.ParseBinary(3, 3)
	if err != nil {
		return err
	}
	var copies int
	if err := harness.Numbers(args[1:2], &copies); err != nil {
		return err
	}
	return run(binary, args[0], args[2], partitions, copies)
}
