//go:build linux && !portable

package osfs

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"odradek/disk/vfs"
)

// If ext4 evicts a page whose first write-back has failed, reads of it fail with EIO until a remount, and then return
// zeros. Recovery must not take that for a bad sector, because no sync has ever covered the page (design record 37).

const (
	ioctlFiemap   = 0xc020660b // FS_IOC_FIEMAP
	extentDelayed = 0x4        // FIEMAP_EXTENT_DELALLOC: the file system has not assigned disk blocks yet
)

// extentQuery is struct fiemap with space for one struct fiemap_extent.
type extentQuery struct {
	start, length             uint64
	flags, found, capacity, _ uint32
	extent                    struct {
		logical, physical, length uint64
		_                         [2]uint64
		flags                     uint32
		_                         [3]uint32
	}
}

// isUnallocated reports whether the file system says that the block at a position has no place on the disk yet.
func (f *File) isUnallocated(at int64) bool {
	q := extentQuery{start: uint64(at), length: vfs.Block, capacity: 1}
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(f.fd), ioctlFiemap, uintptr(unsafe.Pointer(&q)))
	covers := q.extent.logical <= q.start && q.start+q.length <= q.extent.logical+q.extent.length
	return errno == 0 && q.found == 1 && covers && q.extent.flags&extentDelayed != 0
}

// clearUnwritten makes the blocks that are neither in the page cache nor on the disk read as zeros, as after a remount.
// It leaves all other unreadable blocks as they are. from is a multiple of the block size.
func (f *File) clearUnwritten(from, size int64) {
	var block [vfs.Block]byte
	for at := from; at < size; at += vfs.Block {
		if !f.isUnallocated(at) {
			continue
		}
		if _, err := f.ReadAt(block[:min(vfs.Block, size-at)], at); err != nil {
			// If this fails, the block stays unreadable, and recovery reports it as corrupt.
			_ = unix.Fallocate(f.fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, at, vfs.Block)
		}
	}
}
