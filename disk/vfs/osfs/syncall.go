//go:build linux && !portable

package osfs

import (
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// syncAll is what syncfs needs. Its descriptor stays open for good: the kernel tells of a failed write-back to descriptors that were open then.
type syncAll struct {
	once sync.Once
	root *os.File // nil: not to be used

	mu      sync.Mutex
	flusher *os.File // nil: syncfs has the drive empty its cache
	turn    byte
}

// SyncsAll reports whether syncfs may stand for an fsync of each file: a kernel that reports its errors, a file system that is known to, and nothing in the tree
// that lies on another one. It is found out once.
func (f *FS) SyncsAll() bool {
	f.sync.once.Do(func() {
		var release unix.Utsname
		known := shortcutsAt(f.root)
		if !known.syncfs || unix.Uname(&release) != nil {
			return
		}
		if !reportsErrors(unix.ByteSliceToString(release.Release[:])) || !oneDevice(f.root) {
			return
		}
		if !known.syncfsFlushes {
			fd, err := unix.Open(f.root, unix.O_TMPFILE|unix.O_RDWR|unix.O_CLOEXEC, 0o600) // without a name: nobody finds it, and it goes with the process
			if err != nil {
				return
			}
			f.sync.flusher = os.NewFile(uintptr(fd), "flusher")
		}
		f.sync.root, _ = os.Open(f.root)
	})
	return f.sync.root != nil
}

// reportsErrors reports whether a kernel's syncfs returns failures: of write-back since 5.8, of the file system's own work since 5.17.
func reportsErrors(release string) bool {
	major, rest, _ := strings.Cut(release, ".")
	minor := strings.FieldsFunc(rest, func(r rune) bool { return r < '0' || r > '9' })
	a, err := strconv.Atoi(major)
	if err != nil || len(minor) == 0 {
		return false
	}
	b, err := strconv.Atoi(minor[0])
	return err == nil && (a > 5 || a == 5 && b >= 17)
}

// oneDevice reports whether root and its folders lie on one device. A folder that somebody linked or mounted from another disk does not.
func oneDevice(root string) bool {
	var st, sub unix.Stat_t
	names, err := os.ReadDir(root)
	if err != nil || unix.Stat(root, &st) != nil {
		return false
	}
	for _, name := range names {
		if name.Type()&fs.ModeSymlink != 0 {
			return false
		}
		if name.IsDir() && (unix.Lstat(filepath.Join(root, name.Name()), &sub) != nil || sub.Dev != st.Dev) {
			return false
		}
	}
	return true
}

// SyncAll is syncfs. It is never retried.
func (f *FS) SyncAll() error {
	if !f.SyncsAll() {
		return failed("syncfs", f.root, unix.ENOTSUP)
	}
	if err := unix.Syncfs(int(f.sync.root.Fd())); err != nil {
		return failed("syncfs", f.root, err)
	}
	return failed("flush after syncfs", f.root, f.sync.flush())
}

// flush has the drive empty its cache where syncfs may not: an fdatasync of a byte that was just written cannot do without.
func (s *syncAll) flush() error {
	if s.flusher == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.turn++
	if _, err := s.flusher.WriteAt([]byte{s.turn}, 0); err != nil {
		return err
	}
	return unix.Fdatasync(int(s.flusher.Fd()))
}
