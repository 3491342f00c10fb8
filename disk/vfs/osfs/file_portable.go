//go:build !linux || portable

package osfs

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"odradek/disk/vfs"
)

const (
	// gatherBytes is the size of the buffer that combines small buffers into one write.
	gatherBytes = 256 << 10
	// syncsMax is the number of files that are synced concurrently.
	syncsMax = 16
)

var gathered = sync.Pool{New: func() any { return new([gatherBytes]byte) }}

type syncers struct{}

// File is an open file.
type File struct {
	file *os.File
	path string
}

var _ vfs.File = (*File)(nil)

func (f *FS) open(path string, flags int, verb string) (*File, error) {
	full := f.full(path)
	file, err := os.OpenFile(full, flags, 0o640)
	if err != nil {
		return nil, failed(verb, full, err)
	}
	return &File{file: file, path: full}, nil
}

// SyncDir makes a directory's entries durable. It fails on Windows, which has no such call.
func (f *FS) SyncDir(path string) error {
	dir, err := f.open(path, os.O_RDONLY, "open directory to sync")
	if err != nil {
		return err
	}
	if err := dir.file.Sync(); err != nil {
		_ = dir.Close()
		return failed("fsync directory", dir.path, err)
	}
	return dir.Close()
}

// SyncsAll returns false, because only Linux can sync a whole file system and report errors.
func (f *FS) SyncsAll() bool { return false }

// SyncAll always returns an error.
func (f *FS) SyncAll() error { return failed("sync file system", f.root, errors.ErrUnsupported) }

// SyncFiles calls SyncData on each file, several at a time. It never retries.
func (f *FS) SyncFiles(files []vfs.File) []error {
	errs := make([]error, len(files))
	for from := 0; from < len(files); from += syncsMax {
		to := min(from+syncsMax, len(files))
		syncBeside(files[from:to], errs[from:to])
	}
	return errs
}

func (f *File) descriptor() uintptr { return f.file.Fd() }

// WriteAt writes all of bufs at off. It does not modify bufs.
func (f *File) WriteAt(bufs [][]byte, off int64) (written int64, err error) {
	buf := gathered.Get().(*[gatherBytes]byte)
	defer gathered.Put(buf)
	for len(bufs) > 0 {
		piece := bufs[0]
		if bufs = bufs[1:]; len(bufs) > 0 && len(piece)+len(bufs[0]) <= len(buf) {
			piece = append(buf[:0], piece...)
			for ; len(bufs) > 0 && len(piece)+len(bufs[0]) <= len(buf); bufs = bufs[1:] {
				piece = append(piece, bufs[0]...)
			}
		}
		n, err := f.file.WriteAt(piece, off+written)
		if err != nil { // Package os does not count a partial write to a full disk, so derive it from the file size.
			size, _ := f.Size()
			return written + min(max(size-off-written, 0), int64(len(piece))), failed("write", f.path, err)
		}
		written += int64(n)
	}
	return written, nil
}

// ReadAt fills p from position off. A short read returns an error, which is io.EOF at the end of the file.
func (f *File) ReadAt(p []byte, off int64) (int, error) {
	n, err := f.file.ReadAt(p, off)
	if err == io.EOF {
		return n, err
	}
	return n, failed("read", f.path, err)
}

// Size returns the file's length in bytes.
func (f *File) Size() (int64, error) {
	info, err := f.file.Stat()
	if err != nil {
		return 0, failed("stat", f.path, err)
	}
	return info.Size(), nil
}

// Modified returns the file's modification time in Unix milliseconds.
func (f *File) Modified() (int64, error) {
	info, err := f.file.Stat()
	if err != nil {
		return 0, failed("stat", f.path, err)
	}
	return info.ModTime().UnixMilli(), nil
}

// is reports whether info describes this file.
func (f *File) is(info os.FileInfo) (bool, error) {
	own, err := f.file.Stat()
	return err == nil && os.SameFile(own, info), err
}

// SyncData calls fsync. On macOS, package os uses F_FULLFSYNC, because a plain fsync leaves the data in the drive's
// cache.
func (f *File) SyncData() error { return failed("fsync", f.path, f.file.Sync()) }

// Truncate sets the file's size.
func (f *File) Truncate(size int64) error { return failed("truncate", f.path, f.file.Truncate(size)) }

// Map always fails, so indexes stay on the heap. Only Linux guarantees that fsync covers data written through a memory
// mapping.
func (f *File) Map(int64) (vfs.Mapping, error) {
	return nil, fmt.Errorf("map %s: %w (%w)", f.path, vfs.ErrTooMany, errors.ErrUnsupported)
}

// Hold returns the file descriptor, which stays valid until Close.
func (f *File) Hold() (uintptr, bool) { return f.descriptor(), true }

// Drop does nothing, because Hold acquires nothing.
func (f *File) Drop() {}

// Close closes the file.
func (f *File) Close() error { return failed("close", f.path, f.file.Close()) }

// OnAIOUnavailable does nothing, because the portable build does not use asynchronous I/O.
func (f *FS) OnAIOUnavailable(func(cause error)) {}
