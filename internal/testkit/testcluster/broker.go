// Package testcluster starts brokers for tests and benchmarks. A Config describes the nodes;
// Processes runs them as processes of a binary, and InProcess runs them inside the test. The
// package also formats directories for Apache Kafka.
//
// It imports no Kafka client, so that the tests of any client can use it.
package testcluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Broker is a child process that can be started, suspended and stopped. The zero value has not been started.
type Broker struct {
	Name string // used in error messages
	File string // if set, also receives the process's output

	cmd    *exec.Cmd
	exited chan struct{}
	output Output
}

// Output collects a process's output. It is safe to read while the process writes.
type Output struct {
	mu  sync.Mutex
	all bytes.Buffer
}

func (o *Output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.all.Write(p)
}

func (o *Output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.all.String()
}

// Run starts a command and does not wait for it.
func (b *Broker) Run(cmd *exec.Cmd) error {
	var out io.Writer = &b.output
	file := io.NopCloser(nil)
	if b.File != "" {
		f, err := os.OpenFile(b.File, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
		if err != nil {
			return err
		}
		out, file = io.MultiWriter(out, f), f
	}
	cmd.Stdout, cmd.Stderr = out, out
	// A separate process group keeps a terminal interrupt from reaching the child, because this program stops it
	// itself. The child is also killed when this program exits.
	cmd.SysProcAttr = processAttributes()
	if err := cmd.Start(); err != nil {
		return errors.Join(err, file.Close())
	}
	ended := make(chan struct{})
	b.cmd, b.exited = cmd, ended
	go func() {
		_ = cmd.Wait() // ProcessState has the exit status.
		_ = file.Close()
		close(ended)
	}()
	return nil
}

// Await waits until ready returns true. It fails after the timeout, or immediately if the process exits.
func (b *Broker) Await(ctx context.Context, timeout time.Duration, ready func(context.Context) bool) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for !ready(ctx) {
		select {
		case <-b.exited:
			return fmt.Errorf("%s ended at its start: %v\n%s", b.Name, b.cmd.ProcessState, b.Tail())
		case <-ctx.Done():
			return fmt.Errorf("%s is not ready: %w\n%s", b.Name, ctx.Err(), b.Tail())
		case <-time.After(readyInterval):
		}
	}
	return nil
}

// readyInterval is the time between two readiness checks.
const readyInterval = 5 * time.Millisecond

// Running reports whether the process exists. A suspended process counts as running.
func (b *Broker) Running() bool {
	if b.cmd == nil {
		return false
	}
	select {
	case <-b.exited:
		return false
	default:
		return true
	}
}

// PID returns the process ID, or 0 if the process is not running.
func (b *Broker) PID() int {
	if !b.Running() {
		return 0
	}
	return b.cmd.Process.Pid
}

// Signal sends the process a signal.
func (b *Broker) Signal(s syscall.Signal) error {
	if !b.Running() {
		return fmt.Errorf("%s does not run\n%s", b.Name, b.Tail())
	}
	return b.cmd.Process.Signal(s)
}

// Pause suspends the process for d, to simulate a stalled machine.
func (b *Broker) Pause(d time.Duration) error {
	if err := b.Hold(); err != nil {
		return err
	}
	time.Sleep(d)
	return b.Release()
}

// Kill sends SIGKILL and waits for the exit. It fails if the process had already exited.
func (b *Broker) Kill() error {
	err := b.Signal(syscall.SIGKILL)
	if b.cmd != nil {
		<-b.exited
		b.cmd = nil
	}
	return err
}

// javaStopped is the exit code of a Java process that shut down gracefully on SIGTERM.
const javaStopped = 143

// Stop sends SIGTERM, resumes the process if it is suspended, and kills it if it has not exited within the timeout.
// Stop fails unless the process exited cleanly, even if it exited before the call. It does nothing after an earlier
// Stop or Kill.
func (b *Broker) Stop(within time.Duration) error {
	if b.cmd == nil {
		return nil
	}
	_ = b.cmd.Process.Signal(syscall.SIGTERM)
	_ = b.Release()
	select {
	case <-b.exited:
	case <-time.After(within):
		_ = b.Kill()
		return fmt.Errorf("%s has not stopped after %v\n%s", b.Name, within, b.Tail())
	}
	state := b.cmd.ProcessState
	b.cmd = nil
	if !state.Success() && state.ExitCode() != javaStopped {
		return fmt.Errorf("%s ended with %v\n%s", b.Name, state, b.Tail())
	}
	return nil
}

// Said returns all output of the process, including its earlier runs.
func (b *Broker) Said() string { return b.output.String() }

// Tail returns the last lines of the output.
func (b *Broker) Tail() string {
	lines := strings.Split(strings.TrimRight(b.Said(), "\n"), "\n")
	return strings.Join(lines[max(0, len(lines)-40):], "\n")
}
