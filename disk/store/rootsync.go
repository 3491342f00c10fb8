package store

import (
	"errors"
	"fmt"
	"sync"

	"odradek/disk/vfs"
)

// GuardRoot wraps fs so that, after a sync of its root directory has failed, all later and overlapping syncs of the
// root fail too. Use it for the log directories of a Store.
//
// Several stages sync the root concurrently, each for its own directory entries. A failed sync may drop the entries of
// all stages, but only its caller gets the error. Without the guard, the directory stage would add a partition to the
// StreamsFile, and its records would be acknowledged, although a power loss would remove the partition's directory.
func GuardRoot(fs vfs.FS) vfs.FS { return &rootGuard{FS: fs, running: map[chan struct{}]bool{}} }

type rootGuard struct {
	vfs.FS

	mu      sync.Mutex
	running map[chan struct{}]bool // syncs of the root; each closes its channel when its result is known
	failed  error
}

// SyncDir lets syncs of the root run in parallel, so that the file system can merge their commits.
func (g *rootGuard) SyncDir(path string) error {
	if path != "" {
		return g.FS.SyncDir(path)
	}
	own := make(chan struct{})
	g.mu.Lock()
	g.running[own] = true
	g.mu.Unlock()
	err := g.recordError(g.FS.SyncDir(""))
	var others []chan struct{}
	g.mu.Lock()
	delete(g.running, own)
	for other := range g.running {
		others = append(others, other)
	}
	g.mu.Unlock()
	if close(own); err != nil {
		return err
	}
	for _, other := range others {
		<-other
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.failed != nil {
		return fmt.Errorf("an earlier sync of the log directory failed: %w", g.failed)
	}
	return nil
}

// SyncAll also syncs the root, so its errors count too. SyncDir does not wait for it, because it also flushes the
// writes of other programs and can take a long time.
func (g *rootGuard) SyncAll() error { return g.recordError(g.FS.SyncAll()) }

// recordError remembers an error, unless the sync was never attempted.
func (g *rootGuard) recordError(err error) error {
	if err != nil && !errors.Is(err, vfs.ErrTooMany) {
		g.mu.Lock()
		g.failed = err
		g.mu.Unlock()
	}
	return err
}

// SyncFiles forwards to the underlying file system.
func (g *rootGuard) SyncFiles(files []vfs.File) []error { return vfs.SyncFiles(g.FS, files) }

// Link forwards to the underlying file system.
func (g *rootGuard) Link(from, to string) error {
	if under, ok := g.FS.(vfs.Linker); ok {
		return under.Link(from, to)
	}
	return errors.ErrUnsupported
}

// ClearErrors forwards to the underlying file system.
func (g *rootGuard) ClearErrors() {
	if under, ok := g.FS.(vfs.ErrorClearer); ok {
		under.ClearErrors()
	}
}
