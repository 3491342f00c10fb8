package osfs

import (
	"errors"

	"golang.org/x/sys/unix"
)

// Space returns what is free for an unprivileged process where a directory lies, and what there is,
// in bytes.
func Space(dir string) (free, total int64, err error) {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return 0, 0, failed("statfs", dir, err)
	}
	return int64(st.Bavail) * int64(st.Bsize), int64(st.Blocks) * int64(st.Bsize), nil
}

// lock takes flock's lock. Here it conflicts with fcntl's, which Java takes.
func lock(fd uintptr) (taken bool, err error) {
	if err = unix.Flock(int(fd), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		return false, nil
	}
	return err == nil, err
}
