//go:build linux

package safety

import (
	"bufio"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"odradek/internal/testkit/need"
)

var fillableType = flag.String("full-disk-fs", "tmpfs", "file system of the full-disk tests: tmpfs, ext4 or xfs")

// fillableDisk is a small file system, in its own mount namespace, that a test can fill up.
type fillableDisk struct {
	t           *testing.T
	path        string // the mount point inside the namespace
	hostPath    string // the path at which the test process can access the mount point
	stopFilling func() // stops the background goroutine that fill starts
}

// mountFillable mounts a small file system that only this node sees.
func (n *node) mountFillable() *fillableDisk {
	t := n.t
	t.Helper()
	d := &fillableDisk{t: t, path: t.TempDir(), stopFilling: func() {}}
	mount := `mount -t tmpfs -o size=320m tmpfs "$1"`
	if *fillableType != "tmpfs" {
		mount = `truncate -s 400m "$1/image" && mkfs -t "$2" -q "$1/image" && mount -o loop "$1/image" "$1"`
	}
	holder := exec.Command("unshare", "-m", "sh", "-c", mount+" && echo mounted && cat", "sh", d.path, *fillableType)
	holderStdin, _ := holder.StdinPipe() // closing the pipe ends the holder process and the namespace
	out, _ := holder.StdoutPipe()
	need.Tool(t, "unshare")
	need.Tool(t, "nsenter")
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		d.stopFilling()
		n.kill()
		_ = holderStdin.Close()
		_ = holder.Wait()
	})
	if line, _ := bufio.NewReader(out).ReadString('\n'); line != "mounted\n" {
		t.Skipf("cannot mount %s: run as root", *fillableType)
	}
	d.hostPath = fmt.Sprintf("/proc/%d/root%s", holder.Process.Pid, d.path)
	n.Prefix = []string{"nsenter", "-m", "-t", strconv.Itoa(holder.Process.Pid)}
	return d
}

func (d *fillableDisk) freeBytes() int64 {
	var st syscall.Statfs_t
	if err := syscall.Statfs(d.hostPath, &st); err != nil {
		d.t.Error(err)
	}
	return int64(st.Bavail) * st.Bsize
}

// fill allocates a filler file until only freeBytesLeft bytes are free. A background goroutine also allocates any space
// that the node frees later, until you call removeFiller.
func (d *fillableDisk) fill(freeBytesLeft int64) {
	d.t.Helper()
	d.stopFilling()
	f, err := os.OpenFile(filepath.Join(d.hostPath, "filler"), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		d.t.Fatal(err)
	}
	size, _ := f.Seek(0, 2)
	allocateFreeSpace := func() {
		// If freeBytesLeft is 0, allocate until ENOSPC, because root can use more space than statfs reports.
		for step := int64(64 << 20); step >= 4096; {
			if (freeBytesLeft == 0 || d.freeBytes()-step >= freeBytesLeft) &&
				syscall.Fallocate(int(f.Fd()), 0, size, step) == nil {
				size += step
			} else {
				step /= 4
			}
		}
	}
	allocateFreeSpace()
	done := make(chan struct{})
	var filler sync.WaitGroup
	filler.Go(func() {
		defer f.Close()
		for {
			select {
			case <-done:
				return
			case <-time.After(50 * time.Millisecond):
				allocateFreeSpace()
			}
		}
	})
	d.stopFilling = sync.OnceFunc(func() { close(done); filler.Wait() })
}

// removeFiller frees the space that fill allocated.
func (d *fillableDisk) removeFiller() {
	d.t.Helper()
	d.stopFilling()
	if err := os.Remove(filepath.Join(d.hostPath, "filler")); err != nil {
		d.t.Fatal(err)
	}
}

// usedBytes returns the bytes that the files matching a pattern occupy.
func (d *fillableDisk) usedBytes(pattern string) (bytes int64) {
	paths, _ := filepath.Glob(filepath.Join(d.hostPath, pattern))
	for _, path := range paths {
		var st syscall.Stat_t
		if syscall.Stat(path, &st) == nil {
			bytes += st.Blocks * 512
		}
	}
	return bytes
}
