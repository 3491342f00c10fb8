package segment

import (
	"odradek/disk/internal/sharedcall"
	"odradek/disk/vfs"
)

// maxSharedUnsynced is the amount of unsynced data above which tasks sync their own files, because a SyncAll would
// have to write all of it.
const maxSharedUnsynced = 16 << 20

// sharedSyncs are the syncs that the tasks and rounds of a Dir have in common.
type sharedSyncs struct{ all, root sharedcall.Call }

// sharedFS is the file system of a task.
type sharedFS struct {
	vfs.FS
	syncs      *sharedSyncs
	useSyncAll bool // a shared SyncAll replaces the syncs of small files and partition directories
}

func (d *Dir) sharedFS(useSyncAll bool) *sharedFS { return &sharedFS{d.fs, &d.shared, useSyncAll} }

// sharesSyncs reports whether the next task of a backlog is one of so many that SyncAll is cheaper. An urgent task does
// not wait for the syncs of other topics' tasks.
func (d *Dir) sharesSyncs(b *backlog) bool {
	peers := len(d.tasks.byName)
	if b.urgent {
		peers = d.tasks.ready.Len(b.class())
	}
	return peers > d.options.SyncAllAbove && d.beside <= maxSharedUnsynced && d.fs.SyncsAll()
}

func (s *sharedFS) SyncAll() error { return s.syncs.all.Do(s.FS.SyncAll) }

func (s *sharedFS) SyncDir(path string) error {
	switch {
	case path == "":
		return s.syncs.root.Do(func() error { return s.FS.SyncDir("") })
	case s.useSyncAll:
		return s.SyncAll()
	}
	return s.FS.SyncDir(path)
}

// syncFile makes a file of fs durable.
func syncFile(fs vfs.FS, file vfs.File) error {
	if s, ok := fs.(*sharedFS); !ok || !s.useSyncAll {
		return file.SyncData()
	}
	if _, err := vfs.Drain(file); err != nil {
		return err
	}
	return fs.SyncAll()
}
