//go:build unix

package system

import (
	"os"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	errRefused   = unix.ECONNREFUSED
	errReset     = unix.ECONNRESET
	errInUse     = unix.EADDRINUSE
	errNoAddress = unix.EADDRNOTAVAIL
)

var errsPipe = []error{unix.EPIPE}

// KeepsLogs returns why this system cannot hold log directories; nil: it can.
func KeepsLogs() error { return nil }

// Runs reports whether a process of this user is there.
func Runs(process int) bool { return unix.Kill(process, 0) == nil }

// ProcessorTime is what this process has used.
func ProcessorTime() time.Duration {
	var usage unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// OpenFiles raises the limit of open files as far as it may, and returns it; 0: nobody knows.
func OpenFiles() uint64 {
	var r unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &r) != nil {
		return 0
	}
	// macOS calls the hard limit infinite, and has another one. Go has raised the soft one to that.
	if runtime.GOOS == "linux" && r.Cur < r.Max &&
		unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: r.Max, Max: r.Max}) == nil {
		return r.Max
	}
	return r.Cur
}

// HeldByAnother takes the lock of a file or directory until it is closed, and reports whether
// another process has it.
func HeldByAnother(f *os.File) bool {
	return unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) == unix.EWOULDBLOCK
}

// Terminal opens the terminal of the person who runs this, whatever the standard streams are.
func Terminal() (in, out *os.File, err error) {
	in, err = os.OpenFile("/dev/tty", os.O_RDWR, 0)
	return in, in, err
}

func ownGroup() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
