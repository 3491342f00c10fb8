package pods

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// Process is a running container or daemon. It is killed when the sandbox exits, if it is still running.
type Process struct {
	Done chan struct{} // closed when the process has exited

	cmd *exec.Cmd
	log string
	err error
}

// Daemon starts a program on the host.
func (h *Host) Daemon(name string, args ...string) (*Process, error) {
	cmd := exec.Command(name, args...)
	cmd.SysProcAttr = new(syscall.SysProcAttr)
	return h.start(h.thread, filepath.Base(name), cmd)
}

func (h *Host) start(on thread, name string, cmd *exec.Cmd) (*Process, error) {
	p := &Process{Done: make(chan struct{}), cmd: cmd, log: h.NewPath(name + ".log")}
	log, err := os.Create(p.log)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr.Pdeathsig = log, log, syscall.SIGKILL
	if err := on.do(cmd.Start); err != nil {
		return nil, fmt.Errorf("starting %s: %w", name, err)
	}
	go func() {
		p.err = cmd.Wait()
		close(p.Done)
	}()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.processes = append(h.processes, p)
	return p, nil
}

// Log returns everything that the process has printed.
func (p *Process) Log() string {
	text, _ := os.ReadFile(p.log) // Host.start has created the file
	return string(text)
}

// Wait waits for the process to exit. The error has the end of its log.
func (p *Process) Wait() error {
	if <-p.Done; p.err == nil {
		return nil
	}
	lines := strings.Split(strings.TrimSpace(p.Log()), "\n")
	return fmt.Errorf("%s: %w\n%s", p.log, p.err, strings.Join(lines[max(0, len(lines)-8):], "\n"))
}

// Stop sends SIGTERM, and SIGKILL after the grace period. It fails unless the process exits with code 0.
func (p *Process) Stop(grace time.Duration) error {
	_ = p.cmd.Process.Signal(syscall.SIGTERM) // it may have exited
	defer time.AfterFunc(grace, p.Kill).Stop()
	return p.Wait()
}

// Kill sends SIGKILL and waits for the process to exit.
func (p *Process) Kill() {
	_ = p.cmd.Process.Kill() // it may have exited
	<-p.Done
}
