package filecache

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
)

// freeingFS has one file, and tells when its blocks go: with the last of its name and its descriptors.
type freeingFS struct {
	vfs.FS
	references int
	frees      func()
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

func (fs *freeingFS) Remove(path string) error { return fs.letGo(fs.FS.Remove(path)) }
func (f freeingFile) Close() error             { return f.fs.letGo(f.File.Close()) }

func (fs *freeingFS) letGo(err error) error {
	if fs.references--; fs.references == 0 {
		fs.frees()
	}
	return err
}

// The blocks of a large file take long to go. Who makes a segment meanwhile holds up all appends of
// its directory, so it must not wait for them.
func TestFilesAreOpenedWhileOneIsFreed(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "old"), []byte("records"), 0o644); err != nil {
		t.Fatal(err)
	}
	under := &freeingFS{FS: osfs.New(dir), references: 1}
	cache, freed := New(under, Limits{}), false
	under.frees = func() {
		if freed = true; !cache.names.TryRLock() {
			t.Error("no file can be opened while the blocks go")
			return
		}
		cache.names.RUnlock()
	}
	if err := cache.Remove("old"); err != nil || !freed {
		t.Errorf("%v; freed: %t", err, freed)
	}
}

// A full disk is emptied by removals, also where descriptors have run out.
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
		t.Errorf("%v; what is left: %v", err, names)
	}
}
