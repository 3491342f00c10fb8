//go:build linux && !portable

package osfs

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"sync"

	"golang.org/x/sys/unix"

	"odradek/disk/vfs"
)

// Only a start after a crash runs this file, so it must use no system call that a running node does not use. A filter
// such as systemd's @system-service would otherwise kill the node at each restart. That rules out mincore.

// compareChunk is the unit in which the page cache is compared with the disk.
const compareChunk = 512 << 10

const zfsMagic = 0x2fc12fc1

var compareBuffers = sync.Pool{New: func() any { return new(aligned(2 * compareChunk)) }}

// Reconcile reads the file through the page cache and with direct I/O, and rewrites what differs. Without direct I/O,
// it rewrites everything.
func (f *File) Reconcile(from int64) (done vfs.Reconciled, err error) {
	size, err := f.usedSize()
	if err != nil {
		return done, err
	}
	if from >= size {
		_ = f.Flush(0, 0) // Otherwise the next SyncData could report a writeback error of the previous process.
		return done, nil
	}
	var st unix.Statfs_t
	if err := unix.Statfs(filepath.Dir(f.path), &st); err != nil {
		return vfs.Rewrite(f, from)
	}
	switch uint32(st.Type) {
	case unix.TMPFS_MAGIC, unix.RAMFS_MAGIC, zfsMagic: // these do not write back from the page cache
		return done, nil
	case unix.FUSE_SUPER_MAGIC: // the daemon may have a cache of its own
		return vfs.Rewrite(f, from)
	}
	// If this writeback fails, or has failed in the previous process, the comparison finds the pages. If the disk is
	// still failing, the next SyncData reports that.
	_ = f.Flush(0, 0)
	from -= from % int64(os.Getpagesize())
	done, err = f.compare(from, size)
	if errors.Is(err, errors.ErrUnsupported) || err == nil && !f.bypassesCache(uint32(st.Type)) {
		rewritten, err := vfs.Rewrite(f, from)
		done.Written = done.Written || rewritten.Written
		return done, err
	}
	return done, err
}

// usedSize returns the size of the file, without the zeros that an active index has after its entries. Reading those
// would put 20 MiB into the page cache for each partition.
func (f *File) usedSize() (int64, error) {
	size, err := f.Size()
	if ext := filepath.Ext(f.path); err != nil || ext != ".index" && ext != ".timeindex" {
		return size, err
	}
	var block [vfs.Block]byte
	for at := int64(0); at+vfs.Block <= size; at += vfs.Block {
		if _, err := f.ReadAt(block[:], at); err == nil && block == [vfs.Block]byte{} {
			return at + vfs.Block, nil // the last entry may end in this block
		}
	}
	return size, nil
}

// compare rewrites the chunks that differ from the disk. from is a multiple of the page size.
func (f *File) compare(from, size int64) (done vfs.Reconciled, err error) {
	buffer := compareBuffers.Get().(*[]byte)
	defer compareBuffers.Put(buffer)
	for ; from < size; from += compareChunk {
		n := min(size-from, compareChunk)
		cached, stored := (*buffer)[:n], (*buffer)[compareChunk:][:(n+vfs.Block-1)&^(vfs.Block-1)]
		if _, err := f.ReadAt(cached, from); err != nil {
			f.clearUnwritten(from, size)
			return done, errors.ErrUnsupported // vfs.Rewrite skips unreadable blocks
		}
		read, err := f.readDirect(stored, from)
		if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, unix.EINVAL) {
			return done, errors.ErrUnsupported
		}
		if err == nil && bytes.Equal(cached, stored[:read]) {
			continue
		}
		done = vfs.Reconciled{Written: true, Lost: true}
		if _, err := f.WriteAt([][]byte{cached}, from); err != nil {
			return done, err
		}
	}
	return done, nil
}

// bypassesCache reports whether direct reads of the file come from the disk. Some file systems accept O_DIRECT and
// ignore it, such as ext4 with data=journal. They also accept an unaligned read.
func (f *File) bypassesCache(fileSystem uint32) bool {
	if fileSystem == unix.BTRFS_SUPER_MAGIC || fileSystem == unix.NFS_SUPER_MAGIC { // these require no alignment
		return true
	}
	_, err := f.readDirect(make([]byte, 1), 0)
	return errors.Is(err, unix.EINVAL)
}

// readDirect reads once with O_DIRECT, without a second descriptor. It returns errors.ErrUnsupported if it cannot set
// the flag.
func (f *File) readDirect(p []byte, at int64) (int, error) {
	flags, err := unix.FcntlInt(uintptr(f.fd), unix.F_GETFL, 0)
	if err == nil {
		_, err = unix.FcntlInt(uintptr(f.fd), unix.F_SETFL, flags|unix.O_DIRECT)
	}
	if err != nil {
		return 0, errors.ErrUnsupported
	}
	n, err := retry(func() (int, error) { return unix.Pread(f.fd, p, at) })
	_, _ = unix.FcntlInt(uintptr(f.fd), unix.F_SETFL, flags) // if this fails, the next write says so
	return n, err
}

// ClearErrors calls syncfs and ignores the result. The kernel reports a writeback error to the first syncfs that
// follows it, even if an fsync has already reported the error to a process that has since exited.
func (f *FS) ClearErrors() {
	if f.SyncsAll() {
		_ = unix.Syncfs(int(f.sync.root.Fd()))
	}
}
