package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// The README's commands name no address: they talk to 127.0.0.1:9092. So that they neither meet a node of the user's nor each other, they run in a network of their own,
// which a process without rights may have, too, on most systems.

// transcribe carries commands out in dir with a program, each in a shell, and returns what came of them. history is a file that they may judge.
func transcribe(ctx context.Context, program, dir, history string, list []command) ([]command, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	if err := os.Symlink(program, filepath.Join(dir, "odradek")); err != nil {
		return nil, err
	}
	given, err := json.Marshal(list)
	if err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, self, insideFlag)
	cmd.Dir, cmd.Stdin, cmd.Env = dir, bytes.NewReader(given), append(os.Environ(), "HISTORY="+history)
	var out, said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &said
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}}, GidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}}}
	if err := cmd.Start(); errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.EACCES) || errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EINVAL) {
		return nil, errNoNamespace
	} else if err != nil {
		return nil, err
	}
	if err := cmd.Wait(); err != nil {
		return nil, fmt.Errorf("%w: %s", err, last(said.String(), 2000))
	}
	var done []command
	return done, json.Unmarshal(out.Bytes(), &done)
}

// errNoNamespace is what systems say that let only some processes have a network of their own.
var errNoNamespace = errors.New("this process is not permitted to create a user namespace")

// insideFlag has this program carry out the commands that it reads.
const insideFlag = "-inside"

// inside carries out the commands of stdin in the folder that it is in.
func inside(ctx context.Context) error {
	if err := loopbackUp(); err != nil {
		return fmt.Errorf("cannot bring up the loopback interface: %w", err)
	}
	var list []command
	if err := json.NewDecoder(os.Stdin).Decode(&list); err != nil {
		return err
	}
	s := &shell{}
	defer s.end()
	for i := range list {
		if err := s.run(ctx, &list[i]); err != nil {
			return fmt.Errorf("%s: %w", list[i].Line, err)
		}
	}
	return json.NewEncoder(os.Stdout).Encode(list)
}

func loopbackUp() error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	lo, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	lo.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, lo)
}

// shell runs commands one after the other; those that serve go on beside them.
type shell struct {
	serving []*exec.Cmd
	cluster string // the first address of the last cluster
}

// commandTimeout only bounds what hangs.
const commandTimeout = 10 * time.Minute

func (s *shell) run(ctx context.Context, c *command) error {
	out := new(lines)
	cmd := exec.Command("bash", "-o", "pipefail", "-c", c.Line)
	cmd.Env = append(os.Environ(), "CLUSTER="+s.cluster, "NO_COLOR=1")
	cmd.Stdout = out
	var said bytes.Buffer
	cmd.Stderr = &said
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if c.Serves {
		cmd.Stderr = out // that it serves, a node says there
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	if c.Serves {
		s.serving = append(s.serving, cmd)
		m, err := out.await(ctx, regexp.MustCompile(`is ready|bootstrap (127\.0\.0\.1:\d+)`))
		if err != nil {
			return fmt.Errorf("%w: %s", err, last(out.text(), 2000))
		}
		if m[1] != "" {
			s.cluster = m[1]
		}
		return nil // what a node logs is for people
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	if c.Endless {
		if err := out.quiet(ctx, max(1, c.Lines)); err != nil {
			return err
		}
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGINT)
	}
	select {
	case err := <-ended:
		var exit *exec.ExitError
		if err != nil && !errors.As(err, &exit) {
			return err
		}
	case <-ctx.Done():
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		return fmt.Errorf("the command did not exit: %s", last(said.String(), 500))
	}
	c.Code, c.Output = cmd.ProcessState.ExitCode(), out.text()
	c.Lines = strings.Count(c.Output, "\n")
	return nil
}

// end stops what serves, the last first.
func (s *shell) end() {
	for _, cmd := range s.serving {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
	}
}

// lines is output that somebody waits for.
type lines struct {
	mu  sync.Mutex
	got bytes.Buffer
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.got.Write(p)
}

func (l *lines) text() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.got.String()
}

func (l *lines) await(ctx context.Context, pattern *regexp.Regexp) ([]string, error) {
	for {
		if m := pattern.FindStringSubmatch(l.text()); m != nil {
			return m, nil
		}
		if err := pause(ctx, 10*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

// quiet waits until there are so many lines and no more come.
func (l *lines) quiet(ctx context.Context, n int) error {
	for before := ""; ; {
		now := l.text()
		if now == before && strings.Count(now, "\n") >= n {
			return nil
		}
		before = now
		if err := pause(ctx, 300*time.Millisecond); err != nil {
			return fmt.Errorf("received %d lines, expected %d: %w", strings.Count(now, "\n"), n, err)
		}
	}
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
