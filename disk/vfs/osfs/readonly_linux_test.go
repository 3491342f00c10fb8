package osfs

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// Kafka's snapshots are read-only. Any other read-only file must fail at once, not at its first write.
func TestOnlySnapshotsMayBeReadOnly(t *testing.T) {
	const snapshot, segment = "00000000000000000000-0000000000.checkpoint", "00000000000000000000.log"
	dir := t.TempDir()
	for _, name := range []string{snapshot, segment} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("x"), 0o444); err != nil {
			t.Fatal(err)
		}
	}
	if os.Geteuid() == 0 { // root ignores permissions, so this thread accesses files as another user
		if err := errors.Join(os.Chmod(dir, 0o755), os.Chmod(filepath.Dir(dir), 0o755)); err != nil {
			t.Fatal(err)
		}
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		if err := unix.Setfsuid(65534); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = unix.Setfsuid(0) }()
	}
	fs := New(dir)
	if _, err := fs.Open(segment); !errors.Is(err, os.ErrPermission) {
		t.Errorf("opening a read-only segment: got %v, want a permission error", err)
	}
	file, err := fs.Open(snapshot)
	if err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Error(err)
	}
}
