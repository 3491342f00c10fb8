package osfs

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"

	"odradek/disk/vfs"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wants(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("error %v, want one that is %v", err, want)
	}
}

func TestVectorsLongerThanOneCall(t *testing.T) {
	f, err := New(t.TempDir()).Create("a")
	check(t, err)
	var bufs [][]byte
	var want []byte
	for i := range 3*1024 + 7 {
		b := bytes.Repeat([]byte{byte(i)}, i%5*100+i/3000*i%2*300_000) // empty buffers too, and large ones
		bufs, want = append(bufs, b), append(want, b...)
	}
	n, err := f.WriteAt(bufs, 3)
	check(t, err)
	if n != int64(len(want)) {
		t.Fatalf("%d bytes written, want %d", n, len(want))
	}
	got := make([]byte, len(want))
	_, err = f.ReadAt(got, 3)
	check(t, err)
	if !bytes.Equal(got, want) {
		t.Fatal("other bytes read than written")
	}
	n2, err := f.ReadAt(got, int64(len(want)))
	if n2 != 3 || err != io.EOF {
		t.Fatalf("read over the end: %d %v, want 3 and io.EOF", n2, err)
	}
	check(t, f.SyncData())
	check(t, f.Truncate(5))
	if size, _ := f.Size(); size != 5 {
		t.Fatalf("size %d after Truncate(5)", size)
	}
	check(t, f.Close())
	wants(t, f.Close(), vfs.ErrIO)
}

func TestNames(t *testing.T) {
	fs := New(t.TempDir())
	check(t, fs.Mkdir("d"))
	wants(t, fs.Mkdir("d"), vfs.ErrExist)
	for _, name := range []string{"d/c", "d/a", "d/b"} {
		f, err := fs.Create(name)
		check(t, err)
		check(t, f.Close())
	}
	_, err := fs.Create("d/a")
	wants(t, err, vfs.ErrExist)
	_, err = fs.Open("d/x")
	wants(t, err, vfs.ErrNotExist)
	_, err = fs.List("x")
	wants(t, err, vfs.ErrNotExist)
	wants(t, fs.Remove("d"), vfs.ErrExist)
	check(t, fs.Rename("d/c", "d/a"))
	check(t, fs.SyncDir("d"))
	wants(t, fs.SyncDir("x"), vfs.ErrNotExist)
	names, err := fs.List("d")
	check(t, err)
	if !slices.Equal(names, []string{"a", "b"}) {
		t.Fatalf("names %v", names)
	}
	check(t, fs.Rename("d", "e"))
	f, err := fs.Open("e/b")
	check(t, err)
	_, err = f.WriteAt([][]byte{[]byte("stays")}, 0)
	check(t, err)
	check(t, fs.Remove("e/b"))
	got := make([]byte, 5)
	if _, err := f.ReadAt(got, 0); err != nil || string(got) != "stays" {
		t.Fatalf("a removed file that is open reads %q, %v", got, err)
	}
	if free, err := fs.Free(); err != nil || free <= 0 {
		t.Fatalf("free %d, %v", free, err)
	}
}

func TestLock(t *testing.T) {
	fs := New(t.TempDir())
	l, err := fs.Lock(".lock")
	check(t, err)
	_, err = fs.Lock(".lock")
	wants(t, err, vfs.ErrLocked)
	check(t, l.Close())
	l, err = fs.Lock(".lock")
	check(t, err)
	check(t, l.Close())
}
