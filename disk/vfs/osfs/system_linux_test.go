package osfs

import (
	"testing"

	"golang.org/x/sys/unix"
)

// TestSpaceOfSharedFolder: file systems may count in smaller blocks than they like to move.
func TestSpaceOfSharedFolder(t *testing.T) {
	for _, c := range []struct{ unit, moves int64 }{{4096, 1 << 20}, {0, 4096}, {4096, 4096}} {
		if free, total := spaceOf(&unix.Statfs_t{Frsize: c.unit, Bsize: c.moves, Bavail: 1000, Bfree: 2000,
			Blocks: 5000}); free != 4096000 || total != 20480000 {
			t.Errorf("blocks of %d, moved by %d: %d of %d", c.unit, c.moves, free, total)
		}
	}
}
