//go:build linux && !portable

package store

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/disk/vfs/filecache"
	"odradek/disk/vfs/osfs"
)

// TestRemovedFileIsFreedGradually checks that the space of a removed file is freed in steps, without affecting data
// that sendfile has queued on a socket. A file with another hard link must stay intact.
func TestRemovedFileIsFreedGradually(t *testing.T) {
	dir := t.TempDir()
	fs := filecache.New(osfs.New(dir), filecache.Limits{})
	whole := make([]byte, 2*givenBack+givenBack/2)
	random := rand.NewChaCha8([32]byte{1})
	_, _ = random.Read(whole) // Read cannot fail.
	j := newJanitor()
	defer j.end()
	for _, linked := range []bool{false, true} {
		f, err := fs.Create("log")
		check(t, err)
		_, err = f.WriteAt([][]byte{whole}, 0)
		check(t, err)
		if linked {
			check(t, os.Link(filepath.Join(dir, "log"), filepath.Join(dir, "backup")))
		}
		check(t, fs.Remove("log"))

		const at, length = givenBack - 32<<10, 64 << 10
		from, to := connected(t)
		raw, err := from.SyscallConn()
		check(t, err)
		fd, _ := f.Hold()
		check(t, raw.Write(func(socket uintptr) bool {
			off := int64(at)
			n, err := unix.Sendfile(int(socket), int(fd), &off, length)
			if n != length || err != nil {
				t.Errorf("sendfile: %d bytes, %v", n, err)
			}
			return true
		}))
		f.Drop()
		check(t, from.CloseWrite())

		j.giveBack(f)
		size, err := f.Size()
		check(t, err)
		want := int64(givenBack)
		if linked {
			want = int64(len(whole))
		}
		if size != want {
			t.Errorf("linked %t: %d bytes are left, want %d", linked, size, want)
		}
		got, err := io.ReadAll(to)
		check(t, err)
		if !bytes.Equal(got, whole[at:at+length]) {
			t.Errorf("linked %t: the data sent differs from the file's contents", linked)
		}
		check(t, f.Close())
	}
	backup, err := os.ReadFile(filepath.Join(dir, "backup"))
	check(t, err)
	if !bytes.Equal(backup, whole) {
		t.Error("the hard-linked file was modified")
	}
}

// connected returns both ends of a TCP connection.
func connected(t *testing.T) (from, to *net.TCPConn) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer l.Close()
	dialled, err := net.Dial("tcp", l.Addr().String())
	check(t, err)
	accepted, err := l.Accept()
	check(t, err)
	t.Cleanup(func() { dialled.Close(); accepted.Close() })
	return dialled.(*net.TCPConn), accepted.(*net.TCPConn)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
