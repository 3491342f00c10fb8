// Package driver controls long-running helper programs through their standard input and output, so that a JVM stays
// warm between measurements.
//
// A request is one line of tab-separated fields. A response is any number of lines, followed by a line that starts with
// "done". A program also writes one response when it is ready. It exits after an error, and at the end of its input.
package driver

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"odradek/internal/testkit/testcluster"
)

// responseTimeout limits the wait for a response, in addition to the expected duration of the request.
const responseTimeout = 2 * time.Minute

// Process is a running helper program.
type Process struct {
	// Greeting is the result in the program's first response.
	Greeting string

	cmd       *exec.Cmd
	requests  io.WriteCloser
	responses *bufio.Scanner
	stderr    testcluster.Output
}

// Start runs a program and waits until it is ready. Unless cmd has process attributes, it is killed when the caller
// exits, and does not receive the terminal's interrupt.
func Start(cmd *exec.Cmd) (_ *Process, err error) {
	p := &Process{cmd: cmd}
	cmd.Stderr, cmd.WaitDelay = &p.stderr, time.Second
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	}
	if p.requests, err = cmd.StdinPipe(); err != nil {
		return nil, err
	}
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	p.responses = bufio.NewScanner(stdout)
	if _, p.Greeting, err = p.receive(0); err != nil {
		return nil, err
	}
	return p, nil
}

// Call sends a request, and returns the response's lines and the text after "done". After an error, the program has
// exited.
func (p *Process) Call(expected time.Duration, fields ...string) (lines []string, result string, err error) {
	_, _ = fmt.Fprintln(p.requests, strings.Join(fields, "\t")) // receive reports why the program has exited
	return p.receive(expected)
}

func (p *Process) receive(expected time.Duration) (lines []string, result string, err error) {
	defer p.killAfter(expected + responseTimeout).Stop()
	for p.responses.Scan() {
		line := p.responses.Text()
		if result, ok := strings.CutPrefix(line, "done"); ok {
			return lines, strings.TrimSpace(result), nil
		}
		lines = append(lines, line)
	}
	return nil, "", errors.Join(fmt.Errorf("%s did not respond", p.cmd.Path), p.Close())
}

func (p *Process) killAfter(d time.Duration) *time.Timer {
	return time.AfterFunc(d, func() { _ = p.Signal(os.Kill) })
}

// PID returns the process ID.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Signal sends a signal to the program.
func (p *Process) Signal(s os.Signal) error { return p.cmd.Process.Signal(s) }

// Closed reports whether Close was called, or a request has failed.
func (p *Process) Closed() bool { return p.cmd.ProcessState != nil }

// Close ends the program's input, resumes the program if it is suspended, and waits until it has exited.
func (p *Process) Close() error {
	if p.Closed() {
		return nil
	}
	defer p.killAfter(responseTimeout).Stop()
	_, _ = p.requests.Close(), p.Signal(syscall.SIGCONT)
	if err := p.cmd.Wait(); err != nil {
		const shownBytes = 3000
		logged := p.stderr.String()
		return fmt.Errorf("%s: %w\n%s", p.cmd.Path, err, logged[max(0, len(logged)-shownBytes):])
	}
	return nil
}
