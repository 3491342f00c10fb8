package filecache

import (
	"slices"
	"sync"
	"sync/atomic"

	"odradek/disk/vfs"
)

// earlySyncs is the number of files that a Group syncs at a time.
const earlySyncs = 16

// Group is the caches of one process, which share its descriptors. Before unsynced files can take all descriptors, the
// goroutine that opens a file syncs some of them, in any of the caches, so that they can be closed. Create all caches
// of a Group before you use one.
//
// The kernel reports a failed write-back only once. A file therefore keeps the error of such an early sync, and returns
// it from each later sync and from Close.
type Group struct {
	// Files is the number of descriptors at which early syncs begin. They also begin if the system has no descriptor
	// left. 0 means no limit.
	Files int

	exhausted atomic.Pointer[func() bool] // see BorrowUnless

	caches []*FS
	mu     sync.Mutex // held during early syncs; its holder waits for no File.mu
}

// isFull reports whether the limit is reached. A nil Group has no limit.
func (g *Group) isFull() bool {
	if g == nil || g.Files == 0 {
		return false
	}
	open := int64(0)
	for _, fs := range g.caches {
		open += fs.open.Load()
	}
	return open >= int64(g.Files) || g.mustReturn()
}

// evictions returns the number of descriptors that the caches of this FS's Group have closed to make room.
func (fs *FS) evictions() int64 {
	if fs.limits.Group == nil {
		return fs.evicted.Load()
	}
	total := int64(0)
	for _, cache := range fs.limits.Group.caches {
		total += cache.evicted.Load()
	}
	return total
}

// release closes at least one descriptor, and reports whether it could. It prefers files that need no sync.
func (g *Group) release() bool {
	if g == nil {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	var fullest *FS
	most := 0
	for _, fs := range g.caches {
		if fs.evict() {
			return true
		}
		fs.mu.Lock()
		if len(fs.dirt) > most {
			fullest, most = fs, len(fs.dirt)
		}
		fs.mu.Unlock()
	}
	return fullest != nil && (fullest.syncEarly() || slices.ContainsFunc(g.caches, (*FS).syncEarly))
}

// syncEarly syncs some idle files and closes their descriptors. It reports whether it found any. The files stay locked
// meanwhile, so that no concurrent sync can succeed because this one has received the error.
func (fs *FS) syncEarly() bool {
	files := fs.lockUnsynced()
	under := make([]vfs.File, len(files))
	for i, f := range files {
		under[i] = f.file
	}
	for i, err := range vfs.SyncFiles(fs.FS, under) {
		f := files[i]
		if err != nil {
			f.spoiled, f.syncErr = true, err
		} else {
			_ = f.file.Close() // The file is clean.
			f.file, f.synced = nil, f.changes
			fs.open.Add(-1)
			fs.evicted.Add(1)
		}
		f.settle()
		f.mu.Unlock()
	}
	return len(files) > 0
}

// lockUnsynced locks and returns up to earlySyncs idle files that could be closed after a sync.
func (fs *FS) lockUnsynced() (files []*File) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	for f := range fs.dirt { // any order: any files will do
		if !f.mu.TryLock() {
			continue
		}
		if f.users > 0 || f.spoiled || f.node == nil {
			f.mu.Unlock()
		} else if files = append(files, f); len(files) == earlySyncs {
			break
		}
	}
	return files
}
