package segment

import (
	"odradek/disk/internal/sharedcall"
	"odradek/disk/vfs"
)

// sharedFS is the file system of a task. Concurrent tasks share their syncs of the log directory's root.
type sharedFS struct {
	vfs.FS
	rootSync *sharedcall.Call
}

func (s *sharedFS) SyncDir(path string) error {
	if path == "" {
		return s.rootSync.Do(func() error { return s.FS.SyncDir("") })
	}
	return s.FS.SyncDir(path)
}
