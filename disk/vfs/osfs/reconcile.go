//go:build linux && !portable

package osfs

import (
	"bytes"
	"os"
	"slices"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"

	"odradek/disk/vfs"
)

// evictChunk is the unit in which cached pages are compared with the disk. The kernel evicts only
// whole folios, and no folio crosses a multiple of this size.
const evictChunk = 8 << 20

var compareBuffers = sync.Pool{New: func() any { return new([2][evictChunk]byte) }}

// Reconcile compares the cached pages of the file with the disk: it reads them, evicts them and
// reads them again. Pages that are not cached cost no I/O, so it is cheap after a reboot.
func (f *File) Reconcile(from int64) (done vfs.Reconciled, err error) {
	size, err := f.Size()
	if err != nil || from >= size {
		return done, err
	}
	var st unix.Statfs_t
	if err := unix.Fstatfs(f.fd, &st); err != nil {
		return done, failed("statfs", f.path, err)
	}
	switch uint32(st.Type) {
	case unix.TMPFS_MAGIC, unix.RAMFS_MAGIC: // these file systems store their data only in the page cache
		return done, nil
	case unix.FUSE_SUPER_MAGIC: // the daemon may have a cache that this process cannot evict
		return vfs.Rewrite(f, from)
	}
	// Dirty pages cannot be evicted, so flush them first. If their writeback fails, or has failed in the previous
	// process, the comparison finds them. If the disk is still failing, the next SyncData reports that.
	_ = f.Flush(0, 0)
	for from -= from % int64(os.Getpagesize()); from < size; {
		to := min(from-from%evictChunk+evictChunk, size)
		if err := f.reconcileChunk(from, to, &done); err != nil {
			return done, err
		}
		from = to
	}
	return done, nil
}

// reconcileChunk handles a range within one evictChunk. from is a multiple of the page size.
func (f *File) reconcileChunk(from, to int64, done *vfs.Reconciled) error {
	from, to = f.cachedRange(from, to)
	if from == to {
		return nil
	}
	buffers := compareBuffers.Get().(*[2][evictChunk]byte)
	defer compareBuffers.Put(buffers)
	cached, stored := buffers[0][:to-from], buffers[1][:to-from]
	if _, err := f.ReadAt(cached, from); err != nil {
		return err
	}
	_ = unix.Fadvise(f.fd, from-from%evictChunk, evictChunk, unix.FADV_DONTNEED) // checked below
	// A page stays cached while a process maps it or a socket still has to send it. Such a page
	// cannot be compared, so it is written again.
	if first, end := f.cachedRange(from, to); first == end {
		_, err := f.ReadAt(stored, from)
		if err == nil && bytes.Equal(cached, stored) {
			return nil
		}
		done.Lost = true
	}
	done.Written = true
	_, err := f.WriteAt([][]byte{cached}, from)
	return err
}

// cachedRange narrows a range to the part from its first to its last cached page. The result is empty if no page is
// cached, and unchanged if the kernel does not report it.
func (f *File) cachedRange(from, to int64) (first, end int64) {
	mapped, err := unix.Mmap(f.fd, from, int(to-from), unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return from, to
	}
	defer unix.Munmap(mapped)
	page := os.Getpagesize()
	states := make([]byte, (len(mapped)+page-1)/page)
	if _, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&mapped[0])), uintptr(len(mapped)),
		uintptr(unsafe.Pointer(&states[0]))); errno != 0 {
		return from, to
	}
	isCached := func(state byte) bool { return state&1 != 0 }
	lowest, count := slices.IndexFunc(states, isCached), len(states)
	if lowest < 0 {
		return from, from
	}
	for !isCached(states[count-1]) {
		count--
	}
	return from + int64(lowest*page), min(from+int64(count*page), to)
}

// ClearErrors calls syncfs and ignores the result. The kernel reports a writeback error to the first syncfs that
// follows it, even if an fsync has already reported the error to a process that has since exited.
func (f *FS) ClearErrors() {
	if f.SyncsAll() {
		_ = unix.Syncfs(int(f.sync.root.Fd()))
	}
}
