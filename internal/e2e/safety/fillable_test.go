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
)

var fillableType = flag.String("full-disk-fs", "tmpfs", "file system of the full-disk tests: tmpfs, ext4 or xfs")

// fillableDisk is a small file system in a mount namespace of its own.
type fillableDisk struct {
	t       *testing.T
	path    string // inside the namespace
	outside string // the same directory for the test process
	stop    func() // ends fill
}

// mountFillable mounts a small file system that only this node sees.
func (n *node) mountFillable() *fillableDisk {
	t := n.t
	t.Helper()
	d := &fillableDisk{t: t, path: t.TempDir(), stop: func() {}}
	mount := `mount -t tmpfs -o size=320m tmpfs "$1"`
	if *fillableType != "tmpfs" {
		mount = `truncate -s 400m "$1/image" && mkfs -t "$2" -q "$1/image" && mount -o loop "$1/image" "$1"`
	}
	holder := exec.Command("unshare", "-m", "sh", "-c", mount+" && echo mounted && cat", "sh", d.path, *fillableType)
	keep, _ := holder.StdinPipe() // the namespace ends with the test process at the latest
	out, _ := holder.StdoutPipe()
	if _, err := exec.LookPath("nsenter"); err != nil || holder.Start() != nil {
		t.Skip("needs unshare and nsenter")
	}
	t.Cleanup(func() {
		d.stop()
		n.kill()
		_ = keep.Close()
		_ = holder.Wait()
	})
	if line, _ := bufio.NewReader(out).ReadString('\n'); line != "mounted\n" {
		t.Skipf("cannot mount %s: run as root", *fillableType)
	}
	d.outside = fmt.Sprintf("/proc/%d/root%s", holder.Process.Pid, d.path)
	n.Prefix = []string{"nsenter", "-m", "-t", strconv.Itoa(holder.Process.Pid)}
	return d
}

func (d *fillableDisk) free() int64 {
	var st syscall.Statfs_t
	if err := syscall.Statfs(d.outside, &st); err != nil {
		d.t.Error(err)
	}
	return int64(st.Bavail) * st.Bsize
}

// fill takes all free space but leave bytes, and also whatever the node frees later, until clear.
func (d *fillableDisk) fill(leave int64) {
	d.t.Helper()
	d.stop()
	f, err := os.OpenFile(filepath.Join(d.outside, "filler"), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		d.t.Fatal(err)
	}
	size, _ := f.Seek(0, 2)
	take := func() {
		// With leave == 0 this goes on until ENOSPC: root may use more than statfs reports.
		for step := int64(64 << 20); step >= 4096; {
			if (leave == 0 || d.free()-step >= leave) && syscall.Fallocate(int(f.Fd()), 0, size, step) == nil {
				size += step
			} else {
				step /= 4
			}
		}
	}
	take()
	done := make(chan struct{})
	var filler sync.WaitGroup
	filler.Go(func() {
		defer f.Close()
		for {
			select {
			case <-done:
				return
			case <-time.After(50 * time.Millisecond):
				take()
			}
		}
	})
	d.stop = sync.OnceFunc(func() { close(done); filler.Wait() })
}

// clear gives back the space that fill has taken.
func (d *fillableDisk) clear() {
	d.t.Helper()
	d.stop()
	if err := os.Remove(filepath.Join(d.outside, "filler")); err != nil {
		d.t.Fatal(err)
	}
}

// used returns the bytes that the files matching a pattern occupy.
func (d *fillableDisk) used(pattern string) (bytes int64) {
	paths, _ := filepath.Glob(filepath.Join(d.outside, pattern))
	for _, path := range paths {
		var st syscall.Stat_t
		if syscall.Stat(path, &st) == nil {
			bytes += st.Blocks * 512
		}
	}
	return bytes
}
