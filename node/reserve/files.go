package reserve

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"odradek/core/logdir"
	"odradek/core/stream"
	"odradek/disk/object/jobs"
	"odradek/disk/segment"
	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
)

// This file has the operations that can fail for lack of space, and that are safe to repeat.

// isMetadata reports whether a path belongs to the metadata log, which includes the quorum state.
func isMetadata(path string) bool { return strings.HasPrefix(path, stream.MetadataName+"-0") }

// isCache reports whether a path belongs to the read cache of tiered storage.
func isCache(path string) bool { return strings.HasPrefix(path+"/", jobs.CacheDir+"/") }

// isTemporaryName reports whether path is the temporary output of a compaction, a repair or a move between log
// directories. Writes to these files may not use the reserve. They fail, and the files are deleted.
func isTemporaryName(path string) bool {
	dir, _, _ := strings.Cut(path, "/")
	return strings.HasSuffix(path, ".cleaned") || strings.HasSuffix(dir, "-future")
}

// isTemporary reports whether a file that was opened as path is still a temporary output file. If it has been renamed,
// it is now part of a log.
func (f *FS) isTemporary(path string) bool {
	if !isTemporaryName(path) {
		return false
	}
	_, err := os.Stat(filepath.Join(f.Root(), path))
	return err == nil
}

// create runs an operation that creates path.
func (f *FS) create(path string, op func() error) error {
	err := op()
	// Appends continue without a marker of write-behind, so it must not wait.
	if !outOfSpace(err) || isTemporaryName(path) || segment.IsMarker(filepath.Base(path)) {
		return err
	}
	return f.retry(path, err, op)
}

// Open opens an existing file.
func (f *FS) Open(path string) (vfs.File, error) {
	underlying, err := f.FS.Open(path)
	return f.wrap(path, underlying, err)
}

// Create creates an empty file.
func (f *FS) Create(path string) (vfs.File, error) {
	var underlying vfs.File
	err := f.create(path, func() (err error) {
		underlying, err = f.FS.Create(path)
		return err
	})
	return f.wrap(path, underlying, err)
}

// Mkdir creates a directory.
func (f *FS) Mkdir(path string) error {
	return f.create(path, func() error { return f.FS.Mkdir(path) })
}

// Rename renames a file or directory.
func (f *FS) Rename(from, to string) error {
	return f.create(to, func() error { return f.FS.Rename(from, to) })
}

// Remove removes a file or an empty directory, for which some file systems need space.
func (f *FS) Remove(path string) error {
	return f.retry(path, f.FS.Remove(path), func() error { return f.FS.Remove(path) })
}

// Lock takes the lock of a file, which it creates if necessary.
func (f *FS) Lock(path string) (lock vfs.File, err error) {
	err = f.create(path, func() (err error) {
		lock, err = f.FS.Lock(path)
		return err
	})
	f.locked.Store(err == nil)
	return lock, err
}

// SyncFiles syncs files of this FS.
func (f *FS) SyncFiles(files []vfs.File) []error {
	underlying := make([]vfs.File, len(files))
	for i := range files {
		underlying[i] = files[i].(*file).File
	}
	return vfs.SyncFiles(f.FS, underlying)
}

// file embeds the concrete type, so that it has all optional methods that the platform supports.
type file struct {
	*osfs.File
	fs   *FS
	path string // the path at the time when the file was opened
}

func (f *FS) wrap(path string, underlying vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return &file{File: underlying.(*osfs.File), fs: f, path: path}, nil
}

// WriteAt writes bufs at off. A retry writes all of them again, at the same position.
func (f *file) WriteAt(bufs [][]byte, off int64) (int64, error) {
	n, err := f.File.WriteAt(bufs, off)
	if err == nil || !outOfSpace(err) || f.fs.isTemporary(f.path) {
		return n, err
	}
	return f.writeAgain(bufs, off, n, err)
}

// writeAgain is separate from WriteAt so that a successful write allocates no memory.
func (f *file) writeAgain(bufs [][]byte, off, n int64, err error) (int64, error) {
	err = f.fs.retry(f.path, err, func() (err error) {
		n, err = f.File.WriteAt(bufs, off)
		return err
	})
	return n, err
}

// Truncate sets the file's length, for which some file systems need space.
func (f *file) Truncate(size int64) error {
	return f.fs.retry(f.path, f.File.Truncate(size), func() error { return f.File.Truncate(size) })
}

// Allocate preallocates space, unless that would make space scarce.
func (f *file) Allocate(off, length int64) error {
	underlying, ok := vfs.File(f.File).(vfs.Allocator)
	if !ok {
		return fmt.Errorf("allocate %s: %w: not supported on this platform", f.path, vfs.ErrIO)
	}
	if free, err := f.fs.FS.Free(); err == nil && free-length < logdir.AmpleSpace {
		return fmt.Errorf("allocate %s: %w: the remaining disk space is reserved for records", f.path, vfs.ErrNoSpace)
	}
	return underlying.Allocate(off, length)
}
