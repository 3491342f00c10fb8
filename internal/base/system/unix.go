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

// KeepsLogs returns an error if this platform cannot host log directories.
func KeepsLogs() error { return nil }

// Runs reports whether a process of this user exists with the given ID.
func Runs(process int) bool { return unix.Kill(process, 0) == nil }

// ProcessorTime returns the CPU time that this process has used.
func ProcessorTime() time.Duration {
	var usage unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// OpenFiles raises the open file limit as far as permitted. It returns the limit, or 0 if it is unknown.
func OpenFiles() uint64 {
	var r unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &r) != nil {
		return 0
	}
	// macOS reports an infinite hard limit but enforces a lower one, to which Go has already raised the soft limit.
	if runtime.GOOS == "linux" && r.Cur < r.Max &&
		unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: r.Max, Max: r.Max}) == nil {
		return r.Max
	}
	return r.Cur
}

// HeldByAnother tries to lock a file or directory until it is closed, and reports whether another process holds the
// lock.
func HeldByAnother(f *os.File) bool {
	return unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) == unix.EWOULDBLOCK
}

// IsLocked reports whether a process holds an fcntl lock on a file. It takes no lock itself.
func IsLocked(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	lock := unix.Flock_t{Type: unix.F_RDLCK}
	return unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock) == nil && lock.Type != unix.F_UNLCK
}

// Terminal opens the user's controlling terminal, even if the standard streams are redirected.
func Terminal() (in, out *os.File, err error) {
	in, err = os.OpenFile("/dev/tty", os.O_RDWR, 0)
	return in, in, err
}

func ownGroup() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
