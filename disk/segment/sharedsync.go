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

// taskWriter returns a fileWriter for a task. l is nil if the task has no existing log.
func (d *Dir) taskWriter(l *Log) fileWriter {
	files := d.dirFiles
	files.fs = &sharedFS{d.fs, &d.rootSync}
	w := d.writerFor(l)
	w.dirFiles, w.removesLater = &files, true
	return w
}
