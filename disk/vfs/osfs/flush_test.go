//go:build linux && !portable

package osfs

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"odradek/internal/checks/need"
)

// SyncAll has the drive empty its cache each time, whatever was written: the kernel counts the flushes of a block device. It needs a file system of its own on a loop device, so it runs only as
// root and where mkfs is there.
func TestSyncAllFlushes(t *testing.T) {
	for _, kind := range []string{"ext4", "xfs", "btrfs"} {
		t.Run(kind, func(t *testing.T) {
			dir, device := mounted(t, kind)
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
				write(strconv.Itoa(i)) // blocks that the file has already: nothing of it is in the file system's own log
				before := flushed(t, device)
				check(t, fs.SyncAll())
				if flushed(t, device) == before {
					t.Fatalf("round %d: no flush reached the drive", i)
				}
			}
		})
	}
}

// mounted makes a file system and returns its root and the name of its device.
func mounted(t *testing.T, kind string) (dir, device string) {
	t.Helper()
	run := func(name string, args ...string) string {
		out, err := exec.Command(name, args...).CombinedOutput()
		if err != nil {
			t.Skipf("no file system of %s can be made here: %s: %v: %s", kind, name, err, strings.TrimSpace(string(out)))
		}
		return strings.TrimSpace(string(out))
	}
	if os.Getuid() != 0 {
		t.Skipf("no file system of %s can be made here: that takes root", kind)
	}
	need.Tool(t, "mkfs."+kind)
	image, dir := filepath.Join(t.TempDir(), "image"), t.TempDir()
	check(t, os.WriteFile(image, nil, 0o600))
	check(t, os.Truncate(image, 512<<20))
	run("mkfs."+kind, "-q", image)
	loop := run("losetup", "--find", "--show", image)
	t.Cleanup(func() { _ = exec.Command("losetup", "--detach", loop).Run() })
	run("mount", loop, dir)
	t.Cleanup(func() { _ = exec.Command("umount", "--lazy", dir).Run() }) // the descriptors that syncfs needs stay open
	return dir, filepath.Base(loop)
}

// flushed is how many flushes a device was sent: field 16 of its statistics.
func flushed(t *testing.T, device string) int {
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
