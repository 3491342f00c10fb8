package availability

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"

	"odradek/internal/e2e/harness"
)

// volume is a node's own file system. A separate process manages it, so that it is thawed even if this one is killed.
type volume struct {
	input  io.Writer
	output *bufio.Scanner
}

func withVolume(c *cluster, n *node) error {
	if os.Geteuid() != 0 {
		return harness.Missingf("mounting file systems needs root")
	}
	if err := harness.Require("mkfs.ext4", "apt-get install e2fsprogs"); err != nil {
		return err
	}
	cmd := exec.Command("unshare", "--mount", "cmd/availability/volume.sh", n.Data)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // survives a signal to this process group
	input, output, err := startPiped(cmd)
	if err != nil {
		return err
	}
	c.onClose(func() {
		_ = input.Close()
		_ = cmd.Wait() // fails if there was nothing to thaw
	})
	n.volume = &volume{input, bufio.NewScanner(output)}
	n.Prefix = []string{"nsenter", "--mount", "--target", fmt.Sprint(cmd.Process.Pid)}
	return n.volume.result()
}

func (v *volume) result() error {
	if !v.output.Scan() || v.output.Text() != "ok" {
		return fmt.Errorf("volume.sh failed: %s", v.output.Text())
	}
	return nil
}

func freeze(ctx context.Context, _ *cluster, sick *node) error {
	// A write fails only if the script has exited, and then it has thawed the file system.
	fmt.Fprintln(sick.volume.input, "freeze")
	context.AfterFunc(ctx, func() { fmt.Fprintln(sick.volume.input, "unfreeze") })
	return sick.volume.result()
}
