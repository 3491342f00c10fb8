//go:build linux && !portable

package osfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"odradek/disk/vfs"
)

// iovecMax is IOV_MAX of Linux: the longest vector that one pwritev takes.
const iovecMax = 1024

// File is an open file. It is a bare descriptor: whoever closes it makes sure that no other call is under way, for the number is used anew.
type File struct {
	fd   int
	path string
	aio  *aio

	syncedWrites bool // O_DIRECT is set, and the file system is known to honor RWF_DSYNC
}

var _ vfs.File = (*File)(nil)

// syncers are what syncs many files at a time.
type syncers struct {
	sync syncAll
	aio  aio
}

func (f *FS) open(path string, flags int, verb string) (*File, error) {
	full := f.full(path)
	fd, err := retry(func() (int, error) { return unix.Open(full, flags|unix.O_CLOEXEC, 0o640) })
	if err != nil {
		return nil, failed(verb, full, err)
	}
	return &File{fd: fd, path: full, aio: &f.aio}, nil
}

// SyncDir makes the names in a directory durable.
func (f *FS) SyncDir(path string) error {
	full := f.full(path)
	fd, err := retry(func() (int, error) { return unix.Open(full, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0) })
	if err != nil {
		return failed("open directory to sync", full, err)
	}
	// Never retried, not even after EINTR: what a failed fsync leaves behind is unknown.
	syncErr := unix.Fsync(fd)
	closeErr := unix.Close(fd)
	if syncErr != nil {
		return failed("fsync directory", full, syncErr)
	}
	return failed("close directory", full, closeErr)
}

// retry repeats a call that a signal interrupted.
func retry(call func() (int, error)) (int, error) {
	for {
		n, err := call()
		if !errors.Is(err, unix.EINTR) {
			return n, err
		}
	}
}

func (f *File) descriptor() uintptr { return uintptr(f.fd) }

// WriteAt writes all of bufs from off on: one pwritev for each 1024 buffers, more only after a short write. bufs is not changed.
func (f *File) WriteAt(bufs [][]byte, off int64) (int64, error) {
	var written int64
	skip := 0 // bytes of bufs[0] that a short write has done already
	var short [1][]byte
	for len(bufs) > 0 {
		vec := bufs[:min(len(bufs), iovecMax)]
		if skip > 0 {
			short[0] = bufs[0][skip:]
			vec = short[:] // the rest of the broken buffer alone; the vector goes on behind it
		}
		n, err := retry(func() (int, error) { return unix.Pwritev(f.fd, vec, off+written) })
		if err != nil {
			return written, failed("write", f.path, err)
		}
		want := 0
		for _, b := range vec {
			want += len(b)
		}
		if n == 0 && want > 0 {
			return written, fmt.Errorf("write %s at %d: %w: the system call wrote 0 bytes without returning an error",
				f.path, off+written, vfs.ErrIO)
		}
		written += int64(n)
		bufs, skip = advance(bufs, skip, n, len(vec))
	}
	return written, nil
}

// advance drops n written bytes from the front of bufs, of which skip were gone before; empty buffers of the vector go too.
func advance(bufs [][]byte, skip, n, vec int) ([][]byte, int) {
	for ; vec > 0; vec-- {
		left := len(bufs[0]) - skip
		if n < left {
			return bufs, skip + n
		}
		n -= left
		bufs, skip = bufs[1:], 0
	}
	return bufs, skip
}

// ReadAt fills p from off on; fewer bytes only with an error, io.EOF at the end of the file.
func (f *File) ReadAt(p []byte, off int64) (int, error) {
	read := 0
	for read < len(p) {
		n, err := retry(func() (int, error) { return unix.Pread(f.fd, p[read:], off+int64(read)) })
		if err != nil {
			return read, failed("read", f.path, err)
		}
		if n == 0 {
			return read, io.EOF
		}
		read += n
	}
	return read, nil
}

// Size returns the file's length in bytes.
func (f *File) Size() (int64, error) {
	var st unix.Stat_t
	if err := unix.Fstat(f.fd, &st); err != nil {
		return 0, failed("stat", f.path, err)
	}
	return st.Size, nil
}

// Modified returns when the file was last written to.
func (f *File) Modified() (int64, error) {
	var st unix.Stat_t
	if err := unix.Fstat(f.fd, &st); err != nil {
		return 0, failed("stat", f.path, err)
	}
	return st.Mtim.Nano() / 1e6, nil
}

// Links returns how many names the file has.
func (f *File) Links() (int, error) {
	var st unix.Stat_t
	if err := unix.Fstat(f.fd, &st); err != nil {
		return 0, failed("stat", f.path, err)
	}
	return int(st.Nlink), nil
}

// is reports whether info describes this file.
func (f *File) is(info fs.FileInfo) (bool, error) {
	var st syscall.Stat_t
	err := syscall.Fstat(f.fd, &st)
	other := info.Sys().(*syscall.Stat_t)
	return st.Dev == other.Dev && st.Ino == other.Ino, err
}

// SyncData is fdatasync: bytes and length. It is never retried, for a second call may succeed though the pages are lost.
func (f *File) SyncData() error { return failed("fdatasync", f.path, unix.Fdatasync(f.fd)) }

// Allocate is fallocate without a change of length.
func (f *File) Allocate(off, length int64) error {
	return failed("allocate", f.path, unix.Fallocate(f.fd, unix.FALLOC_FL_KEEP_SIZE, off, length))
}

// Flush is sync_file_range: the blocks are written, and the drive's cache is not emptied.
func (f *File) Flush(off, length int64) error {
	const all = unix.SYNC_FILE_RANGE_WAIT_BEFORE | unix.SYNC_FILE_RANGE_WRITE | unix.SYNC_FILE_RANGE_WAIT_AFTER
	return failed("flush", f.path, unix.SyncFileRange(f.fd, off, length, all))
}

// Hasten is sync_file_range without waiting, which takes no error away from the next fdatasync.
func (f *File) Hasten(off, length int64) {
	_ = unix.SyncFileRange(f.fd, off, length, unix.SYNC_FILE_RANGE_WRITE)
}

// Uncache sets O_DIRECT. Some file systems take the flag and refuse the writes, and some disks have
// larger blocks: one write finds that out.
func (f *File) Uncache() func(int) []byte {
	flags, err := unix.FcntlInt(uintptr(f.fd), unix.F_GETFL, 0)
	if err != nil {
		return nil
	}
	if _, err := unix.FcntlInt(uintptr(f.fd), unix.F_SETFL, flags|unix.O_DIRECT); err != nil {
		return nil
	}
	if _, err := f.WriteAt([][]byte{aligned(vfs.Block)}, 0); err != nil {
		_, _ = unix.FcntlInt(uintptr(f.fd), unix.F_SETFL, flags) // if this fails, the next write says so
		return nil
	}
	f.syncedWrites = shortcutsAt(f.path).syncedWrite
	return aligned
}

// aligned returns n zeros that begin at a multiple of vfs.Block in memory.
func aligned(n int) []byte {
	b := make([]byte, n+vfs.Block-1)
	skip := -int(uintptr(unsafe.Pointer(unsafe.SliceData(b)))) & (vfs.Block - 1)
	return b[skip : skip+n : skip+n]
}

// Truncate sets the length.
func (f *File) Truncate(size int64) error {
	return failed("truncate", f.path, unix.Ftruncate(f.fd, size))
}

// Map maps the file, shared and writable. Pages take memory only once they are touched.
func (f *File) Map(length int64) (vfs.Mapping, error) { return MapUnsynced(f, length) }

// Hold returns the descriptor: it stays until Close.
func (f *File) Hold() (uintptr, bool) { return uintptr(f.fd), true }

// Drop has nothing to give back.
func (f *File) Drop() {}

// Close gives the descriptor back.
func (f *File) Close() error {
	fd := f.fd
	f.fd = -1
	if fd < 0 {
		return fmt.Errorf("close %s: %w: already closed", f.path, vfs.ErrIO)
	}
	return failed("close", f.path, unix.Close(fd))
}
