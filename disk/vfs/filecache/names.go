package filecache

import (
	"errors"

	"odradek/disk/vfs"
)

// Link forwards to the underlying file system.
func (fs *FS) Link(from, to string) error {
	if under, ok := fs.FS.(vfs.Linker); ok {
		return under.Link(from, to)
	}
	return errors.ErrUnsupported
}

// Displaced reports whether another process has removed or replaced the file at its path. Renames and removals through
// this FS do not count. If the file currently has no descriptor, Displaced does not reopen it and compares only its
// size.
func (f *File) Displaced(size int64) bool {
	under, ok := f.fs.FS.(vfs.Resolver)
	if !ok {
		return false
	}
	defer f.lockName().RUnlock()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.node == nil {
		return false
	}
	found, err := under.Resolve(f.node.path(), f.file)
	return errors.Is(err, vfs.ErrNotExist) || errors.Is(err, vfs.ErrNotDir) || err == nil && found < size
}
