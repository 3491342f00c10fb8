//go:build linux && !portable

package osfs

import (
	"errors"
	"os"
	"sync"

	"golang.org/x/sys/unix"

	"odradek/disk/vfs"
)

// hasStrictOvercommit reports whether the kernel reserves memory for each page that a process could modify.
var hasStrictOvercommit = sync.OnceValue(func() bool {
	mode, _ := os.ReadFile("/proc/sys/vm/overcommit_memory")
	return string(mode) == "2\n"
})

// MapPrivate implements vfs.PrivateMapper. It is unsupported where the whole length would count toward a limit, because
// the mappings would then leave no memory for the heap.
func (f *File) MapPrivate(length int64) (vfs.PrivateMapping, error) {
	var data unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_DATA, &data) != nil || data.Cur != unix.RLIM_INFINITY || hasStrictOvercommit() {
		return nil, errors.ErrUnsupported
	}
	p, err := unix.Mmap(f.fd, 0, int(length), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_NORESERVE)
	if err != nil {
		return nil, failed("map", f.path, err)
	}
	return &privateMapping{mapping: mapping{bytes: p, path: f.path}}, nil
}

type privateMapping struct {
	mapping
	released int64
}

func (m *privateMapping) Release(before int64) {
	if before < int64(len(m.bytes)) {
		before -= before % int64(os.Getpagesize())
	}
	if before > m.released {
		_ = unix.Madvise(m.bytes[m.released:before], unix.MADV_DONTNEED) // only the memory use depends on it
		m.released = before
	}
}
