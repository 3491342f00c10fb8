package vfs

// Linker is an FS that supports hard links.
type Linker interface {
	// Link creates a hard link, which SyncDir makes durable. It returns errors.ErrUnsupported if the FS wraps another
	// FS that does not implement Linker.
	Link(from, to string) error
}

// Resolver is an FS that can determine which file a path refers to.
type Resolver interface {
	// Resolve returns the size of the file at a path. It returns ErrNotExist if there is no such file, or if open is
	// not nil and the path refers to a different file.
	Resolve(path string, open File) (size int64, err error)
}

// Tracked is a File that remembers the path at which this process last opened it or to which it renamed it.
type Tracked interface {
	// Displaced reports whether another process has removed, renamed or replaced the file, or has truncated it to less
	// than size bytes. It reports false if it cannot determine that.
	Displaced(size int64) bool
}
