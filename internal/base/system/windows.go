//go:build windows

package system

import (
	"errors"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/windows"
)

const (
	errRefused   = windows.WSAECONNREFUSED
	errReset     = windows.WSAECONNRESET
	errInUse     = windows.WSAEADDRINUSE
	errNoAddress = windows.WSAEADDRNOTAVAIL
)

var errsPipe = []error{windows.ERROR_BROKEN_PIPE, windows.ERROR_NO_DATA}

// KeepsLogs returns an error, because this platform cannot host log directories.
func KeepsLogs() error {
	return errors.New("odradek serve is not supported on Windows, which cannot rename directories with open files or " +
		"sync directories; for an in-memory broker, run odradek test-broker --port 9092; to store records on disk, " +
		"run Odradek for Linux in WSL")
}

// Runs reports whether a process of this user exists with the given ID.
func Runs(process int) bool {
	handle, err := windows.OpenProcess(windows.SYNCHRONIZE, false, uint32(process))
	if err != nil {
		return false
	}
	defer windows.CloseHandle(handle)
	state, _ := windows.WaitForSingleObject(handle, 0)
	return state == uint32(windows.WAIT_TIMEOUT)
}

// ProcessorTime returns the CPU time that this process has used.
func ProcessorTime() time.Duration {
	var began, ended, kernel, user windows.Filetime
	_ = windows.GetProcessTimes(windows.CurrentProcess(), &began, &ended, &kernel, &user)
	ticks := func(t windows.Filetime) int64 { return int64(t.HighDateTime)<<32 | int64(t.LowDateTime) }
	return time.Duration(ticks(kernel)+ticks(user)) * 100 * time.Nanosecond
}

// OpenFiles returns 0, because Windows has no such limit to query.
func OpenFiles() uint64 { return 0 }

// HeldByAnother tries to lock a file until it is closed, and reports whether another process holds the lock.
func HeldByAnother(f *os.File) bool {
	const how = windows.LOCKFILE_EXCLUSIVE_LOCK | windows.LOCKFILE_FAIL_IMMEDIATELY
	err := windows.LockFileEx(windows.Handle(f.Fd()), how, 0, 1, 0, new(windows.Overlapped))
	return err == windows.ERROR_LOCK_VIOLATION
}

// IsLocked returns false, because Windows cannot test a lock without taking it.
func IsLocked(string) bool { return false }

// Terminal opens the user's console, even if the standard streams are redirected.
func Terminal() (in, out *os.File, err error) {
	if in, err = os.OpenFile("CONIN$", os.O_RDWR, 0); err != nil {
		return nil, nil, err
	}
	if out, err = os.OpenFile("CONOUT$", os.O_RDWR, 0); err != nil {
		_ = in.Close()
	}
	return in, out, err
}

func ownGroup() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP}
}
