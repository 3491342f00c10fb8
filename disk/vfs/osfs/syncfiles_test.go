//go:build linux && !portable

package osfs

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/disk/vfs"
)

// written returns count files with a page each that no sync covers.
func written(t *testing.T, fs *FS, prefix string, count int) []vfs.File {
	t.Helper()
	var files []vfs.File
	for i := range count {
		f, err := fs.Create(fmt.Sprint(prefix, i))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() })
		if _, err := f.WriteAt([][]byte{make([]byte, 4096)}, 0); err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	return files
}

// unsynced returns how many pages of a file the disk does not have.
func unsynced(t *testing.T, f vfs.File) uint64 {
	t.Helper()
	var stat unix.Cachestat_t
	err := unix.Cachestat(uint(f.(*File).fd), &unix.CachestatRange{}, &stat, 0)
	if errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.EPERM) {
		t.Skip("the kernel does not tell which pages are dirty (cachestat, Linux 6.5)")
	}
	if err != nil {
		t.Fatal(err)
	}
	return stat.Dirty + stat.Writeback
}

func TestSyncFiles(t *testing.T) {
	for _, never := range []bool{false, true} {
		t.Run(fmt.Sprintf("threads=%t", never), func(t *testing.T) {
			fs := New(t.TempDir())
			fs.aio.never = never
			files := written(t, fs, "f", 2*aioFiles+3) // more than one submission
			if unsynced(t, files[1]) == 0 {
				t.Skip("this file system writes at once")
			}
			for i, err := range fs.SyncFiles(files) {
				if err != nil {
					t.Fatal(err)
				}
				if n := unsynced(t, files[i]); n != 0 {
					t.Fatalf("file %d has %d dirty pages after its sync", i, n)
				}
			}
			if !never && fs.aio.never {
				t.Log("the system has no asynchronous fdatasync: threads did it")
			}
		})
	}
}

// TestSyncFilesTellsWhichFailed: a file that cannot be synced is named, and those behind it are synced all the same.
func TestSyncFilesTellsWhichFailed(t *testing.T) {
	fs := New(t.TempDir())
	files := written(t, fs, "f", 5)
	whole := *files[2].(*File)
	files[2].(*File).fd = -1
	errs := fs.SyncFiles(files)
	files[2].(*File).fd = whole.fd
	for i, err := range errs {
		switch {
		case i == 2 && (!errors.Is(err, vfs.ErrIO) || !strings.Contains(err.Error(), whole.path)):
			t.Fatalf("the file that cannot be synced: %v", err)
		case i != 2 && (err != nil || unsynced(t, files[i]) != 0):
			t.Fatalf("file %d: %v, %d dirty pages", i, err, unsynced(t, files[i]))
		}
	}
	if errs = fs.SyncFiles(files); errors.Join(errs...) != nil {
		t.Fatal(errs)
	}
}

// TestSyncFilesBesideOneAnother: each call hears of its own files.
func TestSyncFilesBesideOneAnother(t *testing.T) {
	fs := New(t.TempDir())
	var wg sync.WaitGroup
	for w := range 4 {
		files := written(t, fs, fmt.Sprint("w", w, "-"), 7)
		wg.Go(func() {
			for range 20 {
				if err := errors.Join(fs.SyncFiles(files)...); err != nil {
					t.Error(err)
				}
				for _, f := range files {
					if unsynced(t, f) != 0 {
						t.Error("a file is dirty after its sync")
					}
					if _, err := f.WriteAt([][]byte{make([]byte, 100)}, 0); err != nil {
						t.Error(err)
					}
				}
			}
		})
	}
	wg.Wait()
}

// TestFailureOfTheKernels: what the kernel says of a sync that it took is the file's error.
func TestFailureOfTheKernels(t *testing.T) {
	files := []vfs.File{&File{path: "a"}, &File{path: "b"}}
	lost := ioEvent{data: 1, res: -int64(unix.EIO)}
	if err := lost.failure(files); !errors.Is(err, vfs.ErrIO) || !strings.Contains(err.Error(), "fdatasync b") {
		t.Fatal(err)
	}
	full := ioEvent{res: -int64(unix.ENOSPC)}
	wants(t, full.failure(files), vfs.ErrNoSpace)
}
