// Package writepath runs another check on one of the write paths of a node. Start reading at Command.
package writepath

import (
	"context"
	"os"
	"runtime"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e write-path.
var Command = harness.Command{
	Name:    "write-path",
	Usage:   "PATH SCRIPT",
	Summary: "Run a check without write-behind, or without a kernel feature",
	Help: `Runs a Bash script so that every node that the script starts uses one write path. The restrictions
apply only to the script's processes.

PATH is one of:
  default           write-behind, with everything that the kernel offers
  no-write-behind   log.write.behind.enable=false, unless a test sets that key
  no-aio            io_setup fails with ENOSYS
  no-direct-io      setting O_DIRECT fails with EINVAL, as on a file system without direct I/O
  no-huge-pages     transparent huge pages are disabled

The exit code is that of the script.`,
	Run:   command,
	Grace: harness.Grace,
}

func command(ctx context.Context, env *harness.Env) error {
	args, err := env.Parse(2, 2)
	if err != nil {
		return err
	}
	cmd := env.Command(ctx, "bash", "-ec", args[1])
	cmd.Dir = env.Path(".")
	runtime.LockOSThread() // the child inherits the restrictions of this thread, so the thread is never unlocked
	switch args[0] {
	case "default":
	case "no-write-behind":
		cmd.Env = append(os.Environ(), "KAFKA_LOG_WRITE_BEHIND_ENABLE=false")
	case "no-aio":
		err = disableAIO()
	case "no-direct-io":
		err = disableDirectIO()
	case "no-huge-pages":
		err = disableHugePages()
	default:
		return harness.Usagef("unknown PATH %q", args[0])
	}
	if err != nil {
		return harness.Missingf("cannot restrict the process to %s: %v", args[0], err)
	}
	return harness.Forward(cmd.Run())
}
