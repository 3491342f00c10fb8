//go:build linux && !portable

package osfs

import (
	"testing"

	"odradek/disk/vfs"
)

// A short write may end inside a buffer or at its end. The next write must start at exactly that point.
func TestAdvance(t *testing.T) {
	bufs := [][]byte{[]byte("abc"), nil, []byte("de"), []byte("f")}
	for n := range 7 {
		rest, skip := advance(bufs, 0, n, len(bufs))
		var got []byte
		for i, b := range rest {
			if i == 0 {
				b = b[skip:]
			}
			got = append(got, b...)
		}
		if string(got) != "abcdef"[n:] {
			t.Errorf("after %d bytes %q is left", n, got)
		}
	}
	if rest, skip := advance(bufs, 1, 2, 1); len(rest) != 3 || skip != 0 {
		t.Errorf("remainder of a partly written buffer: %d buffers, skip %d", len(rest), skip)
	}
}

func TestMapping(t *testing.T) {
	fs := New(t.TempDir())
	f, err := fs.Create("a")
	check(t, err)
	check(t, f.Truncate(10000))
	m, err := f.Map(10000)
	check(t, err)
	copy(m.Bytes()[5000:], "through memory")
	got := make([]byte, 14)
	_, err = f.ReadAt(got, 5000)
	check(t, err)
	if string(got) != "through memory" {
		t.Fatalf("the file contains %q", got)
	}
	_, err = f.WriteAt([][]byte{[]byte("by a write")}, 3)
	check(t, err)
	if string(m.Bytes()[3:13]) != "by a write" {
		t.Fatalf("the mapping contains %q", m.Bytes()[3:13])
	}
	check(t, f.Truncate(5014))
	check(t, f.SyncData())
	check(t, f.Close())
	check(t, fs.Remove("a"))
	if string(m.Bytes()[5000:5014]) != "through memory" {
		t.Fatal("the mapping lost its contents when the file was removed")
	}
	check(t, m.Unmap())
	wants(t, m.Unmap(), vfs.ErrIO)
	f, err = fs.Create("b")
	check(t, err)
	m, err = f.Map(0)
	check(t, err)
	check(t, m.Unmap())
	check(t, f.Close())
}
