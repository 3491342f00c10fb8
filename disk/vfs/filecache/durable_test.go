package filecache

import (
	"testing"

	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
)

// A file would lose direct I/O if the cache closed and reopened it.
func TestUncachedFileKeepsItsDescriptor(t *testing.T) {
	fs := New(osfs.New(t.TempDir()), Limits{})
	file, err := fs.Create("journal")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if file.(vfs.Uncacher).Uncache() == nil {
		t.Skip("the file system has no direct I/O")
	}
	if err := file.SyncData(); err != nil {
		t.Fatal(err)
	}
	if fs.evict() {
		t.Error("the cache has closed the file")
	}
}
