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
	// gatherBytes is how many bytes of small buffers are put together for one write.
	gatherBytes = 256 << 10
	// syncsMax is how many files are synced at a time.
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
	file, err := os.OpenFile(full, flags, 0o644)
	if err != nil {
		return nil, failed(verb, full, err)
	}
	return &File{file: file, path: full}, nil
}

// SyncDir makes the names in a directory durable. Windows has no such call, and this fails there.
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

// SyncsAll says no: only Linux has a call for it that tells of failures.
func (f *FS) SyncsAll() bool { return false }

// SyncAll fails.
func (f *FS) SyncAll() error { return failed("sync file system", f.root, errors.ErrUnsupported) }

// SyncFiles is SyncData of each file, several at a time. None is tried again.
func (f *FS) SyncFiles(files []vfs.File) []error {
	errs := make([]error, len(files))
	for from := 0; from < len(files); from += syncsMax {
		to := min(from+syncsMax, len(files))
		syncBeside(files[from:to], errs[from:to])
	}
	return errs
}

func (f *File) descriptor() uintptr { return f.file.Fd() }

// WriteAt writes all of bufs from off on. bufs is not changed.
func (f *File) WriteAt(bufs [][]byte, off int64) (written int64, err error) {
	room := gathered.Get().(*[gatherBytes]byte)
	defer gathered.Put(room)
	for len(bufs) > 0 {
		piece := bufs[0]
		if bufs = bufs[1:]; len(bufs) > 0 && len(piece)+len(bufs[0]) <= len(room) {
			piece = append(room[:0], piece...)
			for ; len(bufs) > 0 && len(piece)+len(bufs[0]) <= len(room); bufs = bufs[1:] {
				piece = append(piece, bufs[0]...)
			}
		}
		n, err := f.file.WriteAt(piece, off+written)
		if err != nil { // os does not count what a full disk still took, but the length shows it
			size, _ := f.Size()
			return written + min(max(size-off-written, 0), int64(len(piece))), failed("write", f.path, err)
		}
		written += int64(n)
	}
	return written, nil
}

// ReadAt fills p from off on; fewer bytes only with an error, io.EOF at the end of the file.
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

// Modified returns when the file was last written to.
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

// SyncData is fsync. On macOS package os makes that F_FULLFSYNC: fsync alone leaves the bytes in
// the drive's cache there.
func (f *File) SyncData() error { return failed("fsync", f.path, f.file.Sync()) }

// Truncate sets the length.
func (f *File) Truncate(size int64) error { return failed("truncate", f.path, f.file.Truncate(size)) }

// Map maps nothing, so indexes stay on the heap: only Linux says that a sync of a file covers what
// was stored through a mapping.
func (f *File) Map(int64) (vfs.Mapping, error) {
	return nil, fmt.Errorf("map %s: %w (%w)", f.path, vfs.ErrTooMany, errors.ErrUnsupported)
}

// Hold returns the descriptor: it stays until Close.
func (f *File) Hold() (uintptr, bool) { return f.descriptor(), true }

// Drop has nothing to give back.
func (f *File) Drop() {}

// Close gives the descriptor back.
func (f *File) Close() error { return failed("close", f.path, f.file.Close()) }
