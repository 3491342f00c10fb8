//go:build linux && !portable

package osfs

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

// SyncAll must flush the drive's cache every time, whatever was written. The test reads the kernel's flush counter of a
// block device. It needs its own file system on a loop device, so it runs only as root and where mkfs is installed.
func TestSyncAllFlushes(t *testing.T) {
	for _, kind := range []string{"ext4", "xfs", "btrfs"} {
		t.Run(kind, func(t *testing.T) {
			dir, device := mountLoop(t, kind)
			fs := New(dir)
			if !fs.SyncsAll() {
				t.Skip("syncfs is not used on this kernel")
			}
			f, err := fs.Create("log")
			check(t, err)
			write := func(p string) {
				if _, err := f.WriteAt([][]byte{[]byte(p)}, 0); err != nil {
					t.Fatal(err)
				}
			}
			write(strings.Repeat("x", 1<<16))
			check(t, fs.SyncAll())
			for i := range 300 {
				// Overwrite allocated blocks, so that nothing goes through the file system's journal.
				write(strconv.Itoa(i))
				before := flushCount(t, device)
				check(t, fs.SyncAll())
				if flushCount(t, device) == before {
					t.Fatalf("round %d: no flush reached the drive", i)
				}
			}
		})
	}
}

// mountLoop creates and mounts a file system, and returns its root and the name of its device.
func mountLoop(t *testing.T, kind string) (dir, device string) {
	t.Helper()
	run := func(name string, args ...string) string {
		out, err := exec.Command(name, args...).CombinedOutput()
		if err != nil {
			t.Skipf("cannot create a %s file system: %s: %v: %s", kind, name, err, strings.TrimSpace(string(out)))
		}
		return strings.TrimSpace(string(out))
	}
	if os.Getuid() != 0 {
		t.Skipf("cannot create a %s file system: requires root", kind)
	}
	need.Tool(t, "mkfs."+kind)
	image, dir := filepath.Join(t.TempDir(), "image"), t.TempDir()
	check(t, os.WriteFile(image, nil, 0o600))
	check(t, os.Truncate(image, 512<<20))
	run("mkfs."+kind, "-q", image)
	loop := run("losetup", "--find", "--show", image)
	t.Cleanup(func() { _ = exec.Command("losetup", "--detach", loop).Run() })
	run("mount", loop, dir)
	// Unmount lazily, because the descriptors for syncfs stay open.
	t.Cleanup(func() { _ = exec.Command("umount", "--lazy", dir).Run() })
	return dir, filepath.Base(loop)
}

// flushCount returns the number of flush requests of a device, which is field 16 of its statistics.
func flushCount(t *testing.T, device string) int {
	t.Helper()
	text, err := os.ReadFile("/sys/block/" + device + "/stat")
	check(t, err)
	fields := strings.Fields(string(text))
	if len(fields) < 16 {
		t.Skip("this kernel does not count flushes")
	}
	n, err := strconv.Atoi(fields[15])
	check(t, err)
	return n
}
