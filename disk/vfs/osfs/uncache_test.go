//go:build linux && !portable

package osfs

import (
	"bytes"
	"os"
	"testing"

	"odradek/disk/vfs"
)

// Data written with direct I/O reads back unchanged, also on a file system that does not support direct I/O.
func TestUncached(t *testing.T) {
	dirs := []string{t.TempDir()}
	if dir, err := os.MkdirTemp("/dev/shm", "uncached"); err == nil {
		defer os.RemoveAll(dir)
		dirs = append(dirs, dir)
	}
	for _, dir := range dirs {
		f, err := New(dir).Create("journal")
		check(t, err)
		want := make([]byte, 3*vfs.Block+1)[1:]
		if alloc := f.(vfs.Uncacher).Uncache(); alloc != nil {
			want = alloc(len(want))
		}
		for i := range want {
			want[i] = byte(i % 251)
		}
		_, err = f.WriteAt([][]byte{want}, vfs.Block)
		check(t, err)
		f.(vfs.Hastener).Hasten(0, 4*vfs.Block)
		check(t, f.SyncData())
		check(t, f.Close())
		got, err := os.ReadFile(dir + "/journal")
		check(t, err)
		if !bytes.Equal(got, append(make([]byte, vfs.Block), want...)) {
			t.Errorf("%s: unexpected file contents (%d bytes)", dir, len(got))
		}
	}
}
