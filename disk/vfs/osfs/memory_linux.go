package osfs

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// hugePage is the size of a transparent huge page on amd64, and on arm64 with 4 KiB pages.
const hugePage = 2 << 20

// Memory provides blocks outside the Go heap. It asks for huge pages, in which the kernel has far fewer pages to pin
// and to describe for a direct write. The blocks also work if the system has no huge pages.
type Memory struct{}

// Map returns a block, or nil if the kernel has no memory. size must be a multiple of 2 MiB.
func (Memory) Map(size int) []byte {
	at, err := unix.MmapPtr(-1, 0, nil, uintptr(size+hugePage), unix.PROT_READ|unix.PROT_WRITE,
		unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return nil
	}
	skipped := -uintptr(at) & (hugePage - 1)
	if skipped > 0 {
		_ = unix.MunmapPtr(at, skipped) // a failure only wastes address space
	}
	at = unsafe.Add(at, skipped)
	_ = unix.MunmapPtr(unsafe.Add(at, size), hugePage-skipped)
	block := unsafe.Slice((*byte)(at), size)
	_ = unix.Madvise(block, unix.MADV_HUGEPAGE)
	return block
}

// Unmap releases a block that Map has returned.
func (Memory) Unmap(block []byte) {
	_ = unix.MunmapPtr(unsafe.Pointer(unsafe.SliceData(block)), uintptr(len(block)))
}
