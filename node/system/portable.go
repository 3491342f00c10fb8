//go:build !linux || portable

package system

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
)

// tiedVariable tells a process that its standard input ends with the process that started it.
const tiedVariable = "ODRADEK_TIED_TO_PARENT"

// Tie prepares a command of this program: it gets a process group of its own, so that an interrupt
// in the terminal does not reach it, and a pipe that nobody writes to, which ends with this
// process.
func Tie(cmd *exec.Cmd) error {
	cmd.SysProcAttr = ownGroup()
	cmd.Env = append(cmd.Environ(), tiedVariable+"=1")
	_, err := cmd.StdinPipe() // cmd keeps it until Wait
	return err
}

// Tied is the other side of Tie: what it returns ends when the process ends that started this one.
func Tied(ctx context.Context) context.Context {
	if os.Getenv(tiedVariable) == "" {
		return ctx
	}
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	return ctx
}

// Processors is how many this process could run on when it began.
func Processors() int { return runtime.NumCPU() }

// ShortPath names a directory in few bytes, until done: the path of a socket has a hundred at most.
func ShortPath(dir string) (path string, done func(), err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return "", nil, err
	}
	if _, err := os.Stat(dir); err != nil {
		return "", nil, err
	}
	own, err := os.MkdirTemp("", "odradek")
	if err != nil {
		return "", nil, err
	}
	path, done = filepath.Join(own, "d"), func() { _ = os.RemoveAll(own) }
	if err := os.Symlink(dir, path); err != nil {
		done()
		return "", nil, err
	}
	return path, done, nil
}

// Reserve returns nil: the heap serves.
func Reserve(int) []byte { return nil }

// GiveBack has nothing to do.
func GiveBack([]byte) {}
