// Package osfs is vfs on real files: one FS is one directory of the operating system, and every call is one system call or a few. It keeps no
// state but file descriptors: all rules about what is durable when are those of package vfs, and the caller's to keep.
//
// There are two forms. That for Linux uses what only Linux has. The portable one uses package os; it
// is built for other systems, and for Linux with the build tag portable.
package osfs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"odradek/disk/vfs"
)

// FS is the tree below one directory.
type FS struct {
	root string
	syncers
}

// New returns the tree below root, which must exist; nothing is opened yet.
func New(root string) *FS { return &FS{root: root} }

// Root returns the directory that New was given.
func (f *FS) Root() string { return f.root }

func (f *FS) full(path string) string { return filepath.Join(f.root, filepath.FromSlash(path)) }

// Open opens an existing file for reading and writing. A metadata snapshot may be read-only: Apache
// Kafka removes its write permission, and a snapshot never changes after it is complete.
func (f *FS) Open(path string) (vfs.File, error) {
	file, err := f.open(path, os.O_RDWR, "open")
	if errors.Is(err, os.ErrPermission) && filepath.Ext(path) == ".checkpoint" {
		return f.open(path, os.O_RDONLY, "open")
	}
	return file, err
}

// Create makes an empty file; vfs.ErrExist if the name is taken.
func (f *FS) Create(path string) (vfs.File, error) {
	return f.open(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, "create")
}

// Mkdir makes one directory.
func (f *FS) Mkdir(path string) error {
	full := f.full(path)
	return failed("mkdir", full, os.Mkdir(full, 0o750))
}

// Rename gives a file or directory another name, replacing a file of that name.
func (f *FS) Rename(from, to string) error {
	return failed("rename to "+to, f.full(from), syscall.Rename(f.full(from), f.full(to)))
}

// Remove removes a file or an empty directory.
func (f *FS) Remove(path string) error {
	full := f.full(path)
	return failed("remove", full, os.Remove(full))
}

// List returns the names in a directory, sorted.
func (f *FS) List(path string) ([]string, error) {
	full := f.full(path)
	d, err := os.Open(full)
	if err != nil {
		return nil, failed("list", full, err)
	}
	defer d.Close()
	names, err := d.Readdirnames(-1)
	if err != nil {
		return nil, failed("list", full, err)
	}
	slices.Sort(names)
	return names, nil
}

// Free returns the bytes that an unprivileged process may still write.
func (f *FS) Free() (int64, error) {
	free, _, err := Space(f.root)
	return free, err
}

// Total returns the bytes of the whole file system.
func (f *FS) Total() (int64, error) {
	_, total, err := Space(f.root)
	return total, err
}

// Lock takes the advisory lock of a file, made if missing; vfs.ErrLocked if another holds it. Closing
// the file gives it up.
func (f *FS) Lock(path string) (vfs.File, error) {
	file, err := f.open(path, os.O_RDWR|os.O_CREATE, "open lock file")
	if err != nil {
		return nil, err
	}
	taken, err := lock(file.descriptor())
	if taken {
		return file, nil
	}
	file.Close()
	if err != nil {
		return nil, failed("lock", file.path, err)
	}
	return nil, fmt.Errorf("lock %s: %w: stop the other process that uses this log directory", file.path, vfs.ErrLocked)
}

var _ vfs.FS = (*FS)(nil)

// syncBeside has a goroutine sync each file.
func syncBeside(files []vfs.File, errs []error) {
	var wg sync.WaitGroup
	for i, f := range files {
		wg.Go(func() { errs[i] = f.SyncData() })
	}
	wg.Wait()
}
