package osfs

import (
	"errors"

	"golang.org/x/sys/unix"
)

// Space returns what is free for an unprivileged process where a directory lies, and what there is,
// in bytes: what df tells.
func Space(dir string) (free, total int64, err error) {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return 0, 0, failed("statfs", dir, err)
	}
	free, total = spaceOf(&st)
	return free, total, nil
}

// spaceOf counts in f_frsize, as statvfs(3) has it: f_bsize is how much a file system likes to move
// at a time.
func spaceOf(st *unix.Statfs_t) (free, total int64) {
	unit := st.Frsize
	if unit == 0 {
		unit = st.Bsize
	}
	return int64(st.Bavail) * unit, int64(st.Blocks) * unit
}

// lock takes both locks of a file. Released nodes take flock's alone. Java knows fcntl's alone,
// which the lock of an open file description conflicts with, but not with other descriptors of this
// process.
func lock(fd uintptr) (taken bool, err error) {
	err = unix.Flock(int(fd), unix.LOCK_EX|unix.LOCK_NB)
	if err == nil {
		err = unix.FcntlFlock(fd, unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}) // of the whole file
	}
	if errors.Is(err, unix.EWOULDBLOCK) || errors.Is(err, unix.EACCES) {
		return false, nil
	}
	return err == nil, err
}
