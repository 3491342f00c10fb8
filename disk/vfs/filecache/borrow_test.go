package filecache

import (
	"testing"

	"odradek/disk/vfs/osfs"
)

func TestBorrowingStopsWhenConnectionsNeedTheDescriptors(t *testing.T) {
	group, spare := &Group{Files: 100}, 10
	group.BorrowUnless(func() bool { return group.Borrowed() >= spare })
	fs := New(osfs.New(t.TempDir()), Limits{Files: 2, Group: group})
	if _, err := writeFiles(fs, "a", 8); err != nil || group.Borrowed() != 6 {
		t.Fatalf("%d descriptors are borrowed, want 6: %v", group.Borrowed(), err)
	}
	if _, err := writeFiles(fs, "b", 20); err != nil || group.Borrowed() > spare {
		t.Fatalf("%d descriptors are borrowed, want at most %d: %v", group.Borrowed(), spare, err)
	}
}
