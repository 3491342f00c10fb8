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

// tiedVariable informs a child process that its standard input closes when its parent exits.
const tiedVariable = "ODRADEK_TIED_TO_PARENT"

// Tie prepares a child process of this program to stop with its parent. The child gets its own process group, so that a
// terminal interrupt does not reach it. Its standard input is a pipe that closes when this process exits.
func Tie(cmd *exec.Cmd) error {
	cmd.SysProcAttr = ownGroup()
	cmd.Env = append(cmd.Environ(), tiedVariable+"=1")
	_, err := cmd.StdinPipe() // cmd keeps the pipe open until Wait.
	return err
}

// Tied is the child's side of Tie. The returned context is canceled when the parent exits.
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

// Processors returns the number of CPUs that this process could use at startup.
func Processors() int { return runtime.NumCPU() }

// ShortPath returns a short path to a directory, which is valid until done is called. A socket path is limited to about
// 100 bytes.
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

// Reserve returns nil, so callers use the Go heap.
func Reserve(int) []byte { return nil }

// GiveBack does nothing.
func GiveBack([]byte) {}

// PhysicalMemory returns 0, which means that the size of the machine's memory is unknown.
func PhysicalMemory() int64 { return 0 }
