//go:build linux && !portable

package osfs

import (
	"os"

	"golang.org/x/sys/unix"

	"odradek/disk/vfs"
)

// MapPrivate implements vfs.PrivateMapper.
func (f *File) MapPrivate(length int64) (vfs.PrivateMapping, error) {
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
	if before -= before % int64(os.Getpagesize()); before > m.released {
		_ = unix.Madvise(m.bytes[m.released:before], unix.MADV_DONTNEED) // only the memory use depends on it
		m.released = before
	}
}
