//go:build linux && !portable

package system

import (
	"time"

	"golang.org/x/sys/unix"
)

// FileTimes returns when a file was created and last modified. Programs can set only the second time. ok is false if
// the file system does not report both.
func FileTimes(path string) (created, modified time.Time, ok bool) {
	const both = unix.STATX_BTIME | unix.STATX_MTIME
	var s unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, both, &s) != nil || s.Mask&both != both {
		return created, modified, false
	}
	return time.Unix(s.Btime.Sec, int64(s.Btime.Nsec)), time.Unix(s.Mtime.Sec, int64(s.Mtime.Nsec)), true
}
