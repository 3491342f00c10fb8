package osfs

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"odradek/disk/vfs"
)

// TestErrorsKeepSystemMessage checks that an error keeps the operating system's message but matches vfs.ErrIO, like a
// broken disk.
func TestErrorsKeepSystemMessage(t *testing.T) {
	messages := map[syscall.Errno]string{
		syscall.EACCES: "permission denied: the directory",
		syscall.EROFS:  "read-only file system",
		syscall.EIO:    "input/output error",
	}
	for errno, words := range messages { // any order: the cases are independent
		err := failed("open", "data/.lock", errno)
		if !errors.Is(err, vfs.ErrIO) || !errors.Is(err, errno) || !strings.Contains(err.Error(), words) || errno != syscall.EIO && strings.Contains(err.Error(), "input/output") {
			t.Error(err)
		}
	}
}
