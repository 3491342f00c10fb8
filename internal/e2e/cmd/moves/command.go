package moves

import (
	"encoding/json"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"odradek/internal/testcluster"
)

// command is a program that runs beside the part.
type command struct {
	cmd       *exec.Cmd
	out, said testcluster.Output
	ended     chan struct{}
}

func (r *run) begin(cmd *exec.Cmd) *command {
	k := &command{cmd: cmd, ended: make(chan struct{})}
	cmd.Dir, cmd.Stdout, cmd.Stderr = r.dir, &k.out, &k.said
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(cmd.Start())
	go func() {
		_ = cmd.Wait() // its state says how it ended
		close(k.ended)
	}()
	r.atEnd(k.end)
	return k
}

func (k *command) end() {
	_ = k.cmd.Process.Kill()
	<-k.ended
}

// wait returns the exit code.
func (k *command) wait() int {
	select {
	case <-k.ended:
	case <-time.After(patience):
		fail("it does not end: %s", k)
	}
	return k.cmd.ProcessState.ExitCode()
}

func (k *command) String() string {
	args := k.cmd.Args[max(1, len(k.cmd.Args)-10):]
	for len(args) > 1 && (strings.HasPrefix(args[0], "-") || strings.Contains(args[0], ".jar")) {
		args = args[1:]
	}
	tail := func(s string) string { return s[max(0, len(s)-4000):] }
	return strings.Join(args, " ") + "\n" + tail(k.out.String()) + tail(k.said.String())
}

// ends demands an exit code, and words in what was printed. It returns stdout.
func (k *command) ends(code int, words ...string) string {
	if got := k.wait(); got != code {
		fail("exit code %d, want %d: %s", got, code, k)
	}
	for _, want := range words {
		if !strings.Contains(k.out.String()+k.said.String(), want) {
			fail("it does not say %q: %s", want, k)
		}
	}
	return k.out.String()
}

// odradek begins one of our commands. No word of it has a space.
func (c *cluster) odradek(line string) *command {
	return c.begin(exec.Command(c.binary, append(strings.Fields(line), "--bootstrap", c.bootstrap())...))
}

// awaitSaying runs a command again until it prints some words.
func (c *cluster) awaitSaying(line, words string) {
	c.await("odradek "+line+" says "+words, func() string {
		k := c.odradek(line)
		if k.wait(); !strings.Contains(k.out.String()+k.said.String(), words) {
			time.Sleep(200 * time.Millisecond)
			return k.String()
		}
		return ""
	})
}

func (c *cluster) awaitHealthy() {
	c.odradek("cluster health --wait --timeout 100s").ends(0, "healthy")
}

// plan is what odradek cluster balance -o json prints.
type plan struct {
	Partitions []json.RawMessage
	Bytes      int64
	Seconds    int64
}

func planOf(printed string) (p plan) {
	check(json.Unmarshal([]byte(printed), &p))
	return p
}
