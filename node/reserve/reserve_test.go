//go:build linux

package reserve

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/logdir"
	"odradek/disk/object/jobs"
	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
)

// onFullDisk returns a directory with a reserve of 8 MiB on a file system without a free byte.
func onFullDisk(t *testing.T, ctx context.Context) *FS {
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=64m"); err != nil {
		t.Skipf("cannot mount a small file system: %v (run as root)", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	f := New(ctx, osfs.New(dir), true, slog.New(slog.DiscardHandler))
	f.refill()
	if err := os.WriteFile(filepath.Join(dir, "filler"), make([]byte, 64<<20), 0o600); !errors.Is(err, unix.ENOSPC) {
		t.Fatalf("filling the disk: %v", err)
	}
	return f
}

func create(t *testing.T, f *FS, dir, name string) vfs.File {
	t.Helper()
	_ = f.Mkdir(dir)
	file, err := f.Create(dir + "/" + name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	return file
}

// writeAsync starts a write of size bytes, and returns the channel that gets its result.
func writeAsync(file vfs.File, size int) chan error {
	done := make(chan error, 1)
	go func() {
		_, err := file.WriteAt([][]byte{bytes.Repeat([]byte{7}, size)}, 0)
		done <- err
	}()
	return done
}

func awaitFree(t *testing.T, f *FS, want int64) {
	t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		if free, _ := f.Free(); free == want && f.waiting.Load() > 0 {
			return
		} else if time.Now().After(end) {
			t.Fatalf("%d bytes are free, want %d and a waiting write", free, want)
		}
	}
}

func TestOnlyLogsUseTheReserve(t *testing.T) {
	f := onFullDisk(t, t.Context())
	if free, _ := f.Free(); free < logdir.CopyFloor || free >= logdir.DiskReserve {
		t.Errorf("%d bytes count as free", free)
	}
	future := create(t, f, "a-0.1-future", "0.log")
	for _, file := range []vfs.File{create(t, f, "b-0", "0.log.cleaned"), future, create(t, f, jobs.CacheDir, "1")} {
		if err := <-writeAsync(file, 100); !errors.Is(err, vfs.ErrNoSpace) {
			t.Errorf("a write to a temporary file: %v", err)
		}
	}
	if err := f.Rename("a-0.1-future", "a-0"); err != nil {
		t.Fatal(err)
	}
	if err := <-writeAsync(future, 100<<10); err != nil {
		t.Fatalf("a write to a log that has moved here: %v", err)
	}
	got, _ := os.ReadFile(filepath.Join(f.Root(), "a-0/0.log"))
	if !bytes.Equal(got, bytes.Repeat([]byte{7}, 100<<10)) || f.size() < 7<<20 || len(f.outOfSpaceSignal) == 0 {
		t.Errorf("the log has %d bytes, the reserve %d; %d notifications", len(got), f.size(), len(f.outOfSpaceSignal))
	}
}

func TestWritesWaitWhenTheReserveIsUsedUp(t *testing.T) {
	f := onFullDisk(t, t.Context())
	records := writeAsync(create(t, f, "a-0", "0.log"), 9<<20)
	awaitFree(t, f, vfs.Block)
	if size := f.size(); size != metadataShare {
		t.Errorf("%d bytes are left for the metadata log", size)
	}
	metadata := writeAsync(create(t, f, "__cluster_metadata-0", "0.log"), 2<<20)
	awaitFree(t, f, 0)
	if err := errors.Join(f.Remove("filler"), <-records, <-metadata); err != nil {
		t.Fatal(err)
	}
	if f.refill(); f.size() != 8<<20 {
		t.Errorf("the reserve has %d bytes after space has returned", f.size())
	}
}

func TestWaitingEndsWhenTheNodeStops(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	f := onFullDisk(t, ctx)
	done := writeAsync(create(t, f, "a-0", "0.log"), 9<<20)
	awaitFree(t, f, vfs.Block)
	stop()
	if err := <-done; !errors.Is(err, vfs.ErrNoSpace) {
		t.Errorf("the write returned %v", err)
	}
}
