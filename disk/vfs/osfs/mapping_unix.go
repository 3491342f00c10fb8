//go:build unix

package osfs

import "golang.org/x/sys/unix"

func mapFile(fd uintptr, length int64) ([]byte, error) {
	return unix.Mmap(int(fd), 0, int(length), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
}

func unmapFile(p []byte) error { return unix.Munmap(p) }
