package moves

import (
	"encoding/json"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"odradek/internal/testkit/testcluster"
)

// command is a child process that runs in the background during a scenario.
type command struct {
	cmd            *exec.Cmd
	stdout, stderr testcluster.Output
	ended          chan struct{}
}

func (r *run) startCommand(cmd *exec.Cmd) *command {
	k := &command{cmd: cmd, ended: make(chan struct{})}
	cmd.Dir, cmd.Stdout, cmd.Stderr = r.dir, &k.stdout, &k.stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(cmd.Start())
	go func() {
		_ = cmd.Wait() // ProcessState has the result
		close(k.ended)
	}()
	r.addCleanup(k.kill)
	return k
}

func (k *command) kill() {
	_ = k.cmd.Process.Kill()
	<-k.ended
}

// wait waits for the program to exit, and returns its exit code.
func (k *command) wait() int {
	select {
	case <-k.ended:
	case <-time.After(waitTimeout):
		fail("the command did not exit: %s", k)
	}
	return k.cmd.ProcessState.ExitCode()
}

func (k *command) String() string {
	args := k.cmd.Args[max(1, len(k.cmd.Args)-10):]
	for len(args) > 1 && (strings.HasPrefix(args[0], "-") || strings.Contains(args[0], ".jar")) {
		args = args[1:]
	}
	tail := func(s string) string { return s[max(0, len(s)-4000):] }
	return strings.Join(args, " ") + "\n" + tail(k.stdout.String()) + tail(k.stderr.String())
}

// wantExit checks the exit code and that the output contains the given strings. It returns stdout.
func (k *command) wantExit(code int, text ...string) string {
	if got := k.wait(); got != code {
		fail("exit code %d, want %d: %s", got, code, k)
	}
	for _, want := range text {
		if !strings.Contains(k.stdout.String()+k.stderr.String(), want) {
			fail("the output lacks %q: %s", want, k)
		}
	}
	return k.stdout.String()
}

// odradek starts an odradek command. line is split at spaces.
func (c *cluster) odradek(line string) *command {
	return c.startCommand(exec.Command(c.binary, append(strings.Fields(line), "--bootstrap", c.bootstrap())...))
}

// awaitOutput repeats a command until its output contains text.
func (c *cluster) awaitOutput(line, text string) {
	c.await("odradek "+line+" prints "+text, func() string {
		k := c.odradek(line)
		if k.wait(); !strings.Contains(k.stdout.String()+k.stderr.String(), text) {
			time.Sleep(200 * time.Millisecond)
			return k.String()
		}
		return ""
	})
}

func (c *cluster) awaitHealthy() {
	c.odradek("cluster health --wait --timeout 100s").wantExit(0, "healthy")
}

// plan is the output of odradek cluster balance -o json.
type plan struct {
	Partitions []json.RawMessage
	Bytes      int64
	Seconds    int64
}

func parsePlan(printed string) (p plan) {
	check(json.Unmarshal([]byte(printed), &p))
	return p
}
