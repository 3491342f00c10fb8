package vfs

// Linker is an FS that can give a file a second name.
type Linker interface {
	// Link creates a hard link, which SyncDir makes durable. The error is errors.ErrUnsupported if
	// the FS only forwards to one that is no Linker.
	Link(from, to string) error
}

// Resolver is an FS that can determine which file a path names.
type Resolver interface {
	// Resolve returns the size of the file at a path. The error is ErrNotExist if there is none, or
	// if open is not nil and the path names a different file.
	Resolve(path string, open File) (size int64, err error)
}

// Tracked is a File that knows the path that this process last gave it.
type Tracked interface {
	// Displaced reports whether another process has removed, renamed or replaced the file, or has truncated it to less
	// than size bytes. It reports false if it cannot determine that.
	Displaced(size int64) bool
}
