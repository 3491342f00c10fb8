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

// Tie prepares a command of this program: it gets a process group of its own, so that an interrupt
// in the terminal does not reach it, and is told to stop when the thread that starts it ends.
func Tie(cmd *exec.Cmd) error {
	cmd.SysProcAttr = ownGroup()
	cmd.SysProcAttr.Pdeathsig = syscall.SIGTERM
	return nil
}

// Tied is the other side of Tie. The kernel sends a signal, so ctx stays as it is.
func Tied(ctx context.Context) context.Context { return ctx }

// Processors is how many this process may run on now; 0: nobody knows.
func Processors() int {
	var set unix.CPUSet
	if unix.SchedGetaffinity(unix.Getpid(), &set) != nil {
		return 0
	}
	return set.Count()
}

// ShortPath names a directory in few bytes, until done: the path of a socket has a hundred at most.
func ShortPath(dir string) (path string, done func(), err error) {
	f, err := os.Open(dir)
	if err != nil {
		return "", nil, err
	}
	return fmt.Sprintf("/proc/self/fd/%d", f.Fd()), func() { f.Close() }, nil
}

// Reserve returns memory that the garbage collector knows nothing of; nil: there is none.
func Reserve(size int) []byte {
	memory, _ := unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
	return memory
}

// GiveBack ends the use of what Reserve returned.
func GiveBack(memory []byte) { _ = unix.Munmap(memory) }
