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

// Broker is a process that this program starts, holds and ends. The zero value has not run yet.
type Broker struct {
	Name string // in errors
	File string // gets what the process writes, too; empty: none

	cmd   *exec.Cmd
	ended chan struct{}
	said  Output
}

// Output is what a process writes: it may be read while more is written.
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
	var out io.Writer = &b.said
	file := io.NopCloser(nil)
	if b.File != "" {
		f, err := os.OpenFile(b.File, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
		if err != nil {
			return err
		}
		out, file = io.MultiWriter(out, f), f
	}
	cmd.Stdout, cmd.Stderr = out, out
	// An interrupt in the terminal is for this program, which ends the process itself; and no
	// process outlives it.
	cmd.SysProcAttr = apart()
	if err := cmd.Start(); err != nil {
		return errors.Join(err, file.Close())
	}
	ended := make(chan struct{})
	b.cmd, b.ended = cmd, ended
	go func() {
		_ = cmd.Wait() // its state says how it ended
		_ = file.Close()
		close(ended)
	}()
	return nil
}

// Await waits until the process is ready. It fails if that takes too long, and at once if the
// process ends.
func (b *Broker) Await(ctx context.Context, most time.Duration, ready func(context.Context) bool) error {
	ctx, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	for !ready(ctx) {
		select {
		case <-b.ended:
			return fmt.Errorf("%s ended at its start: %v\n%s", b.Name, b.cmd.ProcessState, b.Tail())
		case <-ctx.Done():
			return fmt.Errorf("%s is not ready: %w\n%s", b.Name, ctx.Err(), b.Tail())
		case <-time.After(readyPause):
		}
	}
	return nil
}

// readyPause is between two questions whether a broker is ready.
const readyPause = 5 * time.Millisecond

// Running reports whether the process is there, also one that is held.
func (b *Broker) Running() bool {
	if b.cmd == nil {
		return false
	}
	select {
	case <-b.ended:
		return false
	default:
		return true
	}
}

// PID is the process's number; 0 where it does not run.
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

// Pause holds it for so long, as a machine that stalls would.
func (b *Broker) Pause(d time.Duration) error {
	if err := b.Hold(); err != nil {
		return err
	}
	time.Sleep(d)
	return b.Release()
}

// Kill ends it at once, as kill -9 does. It fails if the process was gone before.
func (b *Broker) Kill() error {
	err := b.Signal(syscall.SIGKILL)
	if b.cmd != nil {
		<-b.ended
		b.cmd = nil
	}
	return err
}

// javaStopped is the exit code of a Java process that SIGTERM has ended in order.
const javaStopped = 143

// Stop asks the process to end (SIGTERM), also one that is held, and kills it if it has not after
// so long. It fails unless the process ended in order, by itself, too. One that was stopped or
// killed before is left.
func (b *Broker) Stop(within time.Duration) error {
	if b.cmd == nil {
		return nil
	}
	_ = b.cmd.Process.Signal(syscall.SIGTERM)
	_ = b.Release()
	select {
	case <-b.ended:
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

// Said is all that the process, and those before it, wrote.
func (b *Broker) Said() string { return b.said.String() }

// Tail is the last lines of it.
func (b *Broker) Tail() string {
	lines := strings.Split(strings.TrimRight(b.Said(), "\n"), "\n")
	return strings.Join(lines[max(0, len(lines)-40):], "\n")
}
