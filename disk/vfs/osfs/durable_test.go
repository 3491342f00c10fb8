//go:build linux && !portable

package osfs

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"sync"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"odradek/disk/vfs"
)

// Several handles of a file write adjacent ranges concurrently, as overlapping commits do.
// The sizes are on both sides of minAsyncWrite.
func TestWriteDurable(t *testing.T) {
	sizes := []int{vfs.Block, minAsyncWrite, minAsyncWrite - vfs.Block, 1 << 20}
	want := Memory{}.Map(hugePage)
	defer Memory{}.Unmap(want)
	_, _ = rand.NewChaCha8([32]byte{}).Read(want)
	for _, mode := range []string{"buffered", "direct", "direct without AIO"} {
		dir := t.TempDir()
		check(t, os.WriteFile(dir+"/journal", nil, 0o600))
		fs, at := New(dir), 0
		fs.aio.never = mode == "direct without AIO"
		var writes sync.WaitGroup
		var files []vfs.File
		for range sizes {
			file, err := fs.Open("journal")
			check(t, err)
			defer file.Close()
			if files = append(files, file); mode != "buffered" {
				file.(vfs.Uncacher).Uncache() // it overwrites the first block, so it must precede all writes
			}
		}
		for i, size := range sizes {
			file, b, pos := files[i], want[at:at+size], int64(at)
			writes.Go(func() {
				if notWritten, err := vfs.WriteDurable(file, b, pos); notWritten != nil || err != nil {
					t.Errorf("%s: a write of %d bytes returns %v and %v", mode, size, notWritten, err)
				}
			})
			at += size
		}
		writes.Wait()
		// Syncs share the AIO contexts, so a write must leave no trace in them.
		check(t, errors.Join(vfs.SyncFiles(fs, files)...))
		if got, err := os.ReadFile(dir + "/journal"); err != nil || !bytes.Equal(got, want[:at]) {
			t.Errorf("%s: the file has %d bytes, which differ from the %d written: %v", mode, len(got), at, err)
		}
	}
}

// The kernel rejects an unaligned direct write only after the submission. That error must reach the caller.
func TestWriteDurableReportsErrors(t *testing.T) {
	f, err := New(t.TempDir()).Create("journal")
	check(t, err)
	defer f.Close()
	alloc := f.(vfs.Uncacher).Uncache()
	if alloc == nil {
		t.Skip("the file system does not support direct I/O")
	}
	b := alloc(minAsyncWrite)
	if !f.(*File).syncedWrites {
		t.Skip("the file system is not known to honor RWF_DSYNC")
	}
	if _, err := f.WriteAt([][]byte{b}, 1); err == nil {
		t.Skip("the file system accepts unaligned direct writes")
	}
	if notWritten, err := vfs.WriteDurable(f, b, 1); notWritten != nil || err == nil {
		t.Errorf("a failed write returns %v and %v", notWritten, err)
	}
}

func TestMemoryIsAlignedAndReleased(t *testing.T) {
	for _, size := range []int{hugePage, 3 * hugePage} {
		block := Memory{}.Map(size)
		if len(block) != size || uintptr(unsafe.Pointer(&block[0]))%hugePage != 0 {
			t.Fatalf("a block of %d bytes has %d bytes at %p", size, len(block), block)
		}
		block[0], block[size-1] = 1, 1
		check(t, unix.Msync(block, unix.MS_ASYNC))
		Memory{}.Unmap(block)
		if err := unix.Msync(block, unix.MS_ASYNC); !errors.Is(err, unix.ENOMEM) {
			t.Errorf("msync of a released block returns %v, want ENOMEM", err)
		}
	}
}

// tmpfs stands for any file system that accepts direct I/O and is not known to honor RWF_DSYNC.
func TestUnknownFileSystemNeedsFsync(t *testing.T) {
	dir, err := os.MkdirTemp("/dev/shm", "osfs")
	if err != nil {
		t.Skip("no tmpfs is available:", err)
	}
	defer os.RemoveAll(dir)
	fs := New(dir)
	f, err := fs.Create("journal")
	check(t, err)
	defer f.Close()
	alloc := f.(vfs.Uncacher).Uncache()
	if alloc == nil {
		t.Skip("tmpfs supports direct I/O only since Linux 6.6")
	}
	wants(t, f.(vfs.DurableWriter).WriteDurable(alloc(minAsyncWrite), 0), errors.ErrUnsupported)
	if fs.SyncsAll() {
		t.Error("syncfs replaces fsync on an unknown file system")
	}
}
