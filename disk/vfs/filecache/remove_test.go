package filecache

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
)

// freeingFS tracks the references to one file, which are its name and its descriptors. It calls onFree when the last
// one is dropped, which is when a real file system frees the blocks.
type freeingFS struct {
	vfs.FS
	references int
	onFree     func()
}

type freeingFile struct {
	vfs.File
	fs *freeingFS
}

func (fs *freeingFS) Open(path string) (vfs.File, error) {
	f, err := fs.FS.Open(path)
	if err != nil {
		return nil, err
	}
	fs.references++
	return freeingFile{f, fs}, nil
}

func (fs *freeingFS) Remove(path string) error { return fs.release(fs.FS.Remove(path)) }
func (f freeingFile) Close() error             { return f.fs.release(f.File.Close()) }

func (fs *freeingFS) release(err error) error {
	if fs.references--; fs.references == 0 {
		fs.onFree()
	}
	return err
}

// Freeing the blocks of a large file is slow. A goroutine that creates a segment meanwhile blocks all appends in its
// directory, so it must not wait for the removal.
func TestFilesAreOpenedWhileOneIsFreed(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "old"), []byte("records"), 0o644); err != nil {
		t.Fatal(err)
	}
	under := &freeingFS{FS: osfs.New(dir), references: 1}
	cache, freed := New(under, Limits{}), false
	under.onFree = func() {
		if freed = true; !cache.names.of("old").TryRLock() {
			t.Error("the cache blocks Open while a removed file's blocks are freed")
			return
		}
		cache.names.of("old").RUnlock()
	}
	if err := cache.Remove("old"); err != nil || !freed {
		t.Errorf("%v; freed: %t", err, freed)
	}
}

// Removals are how a full disk recovers, so they must work even if no file descriptor is available.
func TestRemovedWithoutADescriptor(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "old"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	cache := New(&strictFS{FS: osfs.New(dir), max: 1}, Limits{})
	busy, err := cache.Create("busy")
	if err != nil {
		t.Fatal(err)
	}
	put(t, busy, "not synced")
	if err := errors.Join(cache.Remove("old"), busy.Close()); err != nil {
		t.Fatal(err)
	}
	if names, err := cache.List(""); err != nil || len(names) != 1 {
		t.Errorf("%v; remaining files: %v", err, names)
	}
}
