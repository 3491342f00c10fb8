package store

import (
	"errors"
	"testing"
	"testing/synctest"

	"odradek/disk/vfs"
)

// scriptedSyncs gives each sync the next result that the test sends.
type scriptedSyncs struct {
	vfs.FS
	results chan error
}

func (f scriptedSyncs) SyncDir(string) error { return <-f.results }
func (f scriptedSyncs) SyncAll() error       { return <-f.results }

func TestGuardRootAfterAFailure(t *testing.T) {
	root := func(fs vfs.FS) error { return fs.SyncDir("") }
	for name, c := range map[string]struct {
		first        func(vfs.FS) error
		result, want error
	}{
		"root":            {root, vfs.ErrIO, vfs.ErrIO},
		"file system":     {vfs.FS.SyncAll, vfs.ErrIO, vfs.ErrIO},
		"other directory": {func(fs vfs.FS) error { return fs.SyncDir("orders-0") }, vfs.ErrIO, nil},
		"no descriptor":   {root, vfs.ErrTooMany, nil},
	} {
		results := make(chan error, 2)
		results <- c.result
		results <- nil
		fs := GuardRoot(scriptedSyncs{results: results})
		if first, next := c.first(fs), root(fs); first != c.result || !errors.Is(next, c.want) {
			t.Errorf("%s: the syncs return %v and %v, want %v and %v", name, first, next, c.result, c.want)
		}
	}
}

// The successful sync returns first, but it must wait for the overlapping sync and report that one's failure.
func TestGuardRootWaitsForAnOverlappingSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		results, returned := make(chan error), make(chan error)
		fs := GuardRoot(scriptedSyncs{results: results})
		for range 2 {
			go func() { returned <- fs.SyncDir("") }()
		}
		for _, result := range []error{nil, vfs.ErrIO} {
			synctest.Wait()
			results <- result
		}
		for range 2 {
			if err := <-returned; !errors.Is(err, vfs.ErrIO) {
				t.Errorf("a sync returns %v, want the failure", err)
			}
		}
	})
}
