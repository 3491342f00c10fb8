package main

import (
	"context"
	"io"
	"os/exec"
	"slices"
	"strconv"
	"syscall"
	"time"
)

// killDelay is how long a command may clean up after SIGTERM.
const killDelay = time.Minute

// shell prepares a command in its own process group, because go test does not pass signals on.
func (r *runner) shell(ctx context.Context, command string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", command)
	cmd.Dir, cmd.Env, cmd.WaitDelay = r.root, slices.Clone(r.env), killDelay
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	return cmd
}

// killProcessGroup kills what a command has left running. Processes that have received SIGTERM get time to clean up
// first.
func killProcessGroup(group int, terminated bool) {
	for deadline := time.Now().Add(killDelay); terminated && time.Now().Before(deadline); {
		if syscall.Kill(-group, 0) != nil {
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
	_ = syscall.Kill(-group, syscall.SIGKILL)
}

// runWatched runs a command that shell has prepared. Its process group ends even if the runner is killed.
func runWatched(cmd *exec.Cmd) error {
	if err := cmd.Start(); err != nil {
		return err
	}
	if watcher, _, err := watch(cmd.Process.Pid, killDelay); err == nil { // otherwise the command runs unwatched
		defer func() { _, _ = watcher.Process.Kill(), watcher.Wait() }()
	}
	return cmd.Wait()
}

// watch starts a process that terminates a process group once alive is closed, as it is when the runner dies. After
// the delay, it kills what remains of the group.
func watch(group int, delay time.Duration) (watcher *exec.Cmd, alive io.Closer, err error) {
	const script = `read -r; kill -- -$0; for ((i = 0; i < $1; i++)); do kill -0 -- -$0 || exit; sleep 1; done
kill -9 -- -$0`
	watcher = exec.Command("bash", "-c", script, strconv.Itoa(group), strconv.Itoa(int(delay.Seconds())))
	watcher.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if alive, err = watcher.StdinPipe(); err != nil {
		return nil, nil, err
	}
	return watcher, alive, watcher.Start()
}
