package osfs

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"odradek/disk/vfs"
)

// A failure is called what the system calls it. To callers it is a directory that cannot be used, as with a broken disk.
func TestFailuresByName(t *testing.T) {
	for errno, words := range map[syscall.Errno]string{syscall.EACCES: "permission denied: the directory", syscall.EROFS: "read-only file system", syscall.EIO: "input/output error"} { // any order: each by itself
		err := failed("open", "data/.lock", errno)
		if !errors.Is(err, vfs.ErrIO) || !errors.Is(err, errno) || !strings.Contains(err.Error(), words) || errno != syscall.EIO && strings.Contains(err.Error(), "input/output") {
			t.Error(err)
		}
	}
}
