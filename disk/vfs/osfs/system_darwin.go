package osfs

import (
	"errors"

	"golang.org/x/sys/unix"
)

// Space returns the bytes available to an unprivileged process and the total size of the file system that holds dir.
func Space(dir string) (free, total int64, err error) {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return 0, 0, failed("statfs", dir, err)
	}
	return int64(st.Bavail) * int64(st.Bsize), int64(st.Blocks) * int64(st.Bsize), nil
}

// lock takes a flock lock. On macOS, that also conflicts with the fcntl locks that Java takes.
func lock(fd uintptr) (taken bool, err error) {
	if err = unix.Flock(int(fd), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		return false, nil
	}
	return err == nil, err
}
