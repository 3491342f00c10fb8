package freeport

import (
	"os"
	"path/filepath"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"
)

// reserved is a lock file with one byte per port. A process locks the byte of each port that it hands out, until it
// exits. A node that is killed and restarted therefore finds its port still free.
var reserved = sync.OnceValue(func() *os.File {
	// Another user may own the first file.
	for _, name := range []string{"odradek-ports", "odradek-ports-" + strconv.Itoa(os.Getuid())} {
		if file, err := os.OpenFile(filepath.Join(os.TempDir(), name), os.O_CREATE|os.O_RDWR, 0o666); err == nil {
			return file
		}
	}
	return nil
})

// reserve reserves a port against other processes that use this package. It returns false if one of them has the port.
func reserve(port int) bool {
	file := reserved()
	if file == nil {
		return true
	}
	lock := unix.Flock_t{Type: unix.F_WRLCK, Start: int64(port), Len: 1}
	err := unix.FcntlFlock(file.Fd(), unix.F_OFD_SETLK, &lock)
	return err != unix.EAGAIN && err != unix.EACCES
}
