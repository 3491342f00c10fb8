//go:build linux && !portable

package system

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// Tie prepares a child process of this program to stop with its parent. The child gets its own process group, so that a
// terminal interrupt does not reach it. It receives SIGTERM when the thread that started it exits.
func Tie(cmd *exec.Cmd) error {
	cmd.SysProcAttr = ownGroup()
	cmd.SysProcAttr.Pdeathsig = syscall.SIGTERM
	return nil
}

// Tied is the child's side of Tie. It returns ctx unchanged, because the kernel sends a signal.
func Tied(ctx context.Context) context.Context { return ctx }

// Processors returns the number of CPUs that this process may currently use, or 0 if it is unknown.
func Processors() int {
	var set unix.CPUSet
	if unix.SchedGetaffinity(unix.Getpid(), &set) != nil {
		return 0
	}
	return set.Count()
}

// ShortPath returns a short path to a directory, which is valid until done is called. A socket path is limited to about
// 100 bytes.
func ShortPath(dir string) (path string, done func(), err error) {
	f, err := os.Open(dir)
	if err != nil {
		return "", nil, err
	}
	return fmt.Sprintf("/proc/self/fd/%d", f.Fd()), func() { f.Close() }, nil
}

// Reserve allocates memory outside the Go heap. It returns nil on failure.
func Reserve(size int) []byte {
	memory, _ := unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
	return memory
}

// GiveBack frees memory that Reserve returned.
func GiveBack(memory []byte) { _ = unix.Munmap(memory) }

// PhysicalMemory returns the size of the machine's memory in bytes, or 0 if it is unknown.
func PhysicalMemory() int64 {
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) != nil {
		return 0
	}
	return int64(info.Totalram) * int64(info.Unit)
}
