package clouddisk

import (
	"bytes"
	"crypto/rand"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"odradek/internal/testkit/need"
)

func TestMain(m *testing.M) {
	RunIfChild()
	m.Run()
}

func TestThrottleSavesOnlyOneBurst(t *testing.T) {
	var bucket throttle
	now := time.Now()
	for _, step := range []struct{ idle, want time.Duration }{
		{0, time.Second - burst}, {0, 2*time.Second - burst}, {time.Hour, time.Second - burst},
	} {
		now = now.Add(step.idle)
		if got := bucket.delay(now, BytesPerSecond); got != step.want {
			t.Errorf("delay after %v = %v, want %v", step.idle, got, step.want)
		}
	}
}

// A busy machine can only make the disk slower, so the test checks one side of each limit.
func TestDiskIsSlowAndKeepsData(t *testing.T) {
	need.Slow(t)
	if os.Getenv("ODRADEK_LONG") == "" {
		t.Skip("set ODRADEK_LONG=1: a mount namespace that another test creates meanwhile would keep the disk mounted")
	}
	if err := Available(); err != nil {
		t.Skip(err)
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	disk, err := Mount(t.TempDir())
	check(err)
	defer disk.Close()
	path, data := filepath.Join(disk.Dir, "data"), make([]byte, 3<<20)
	rand.Read(data)
	check(os.WriteFile(path, data, 0o600))
	speed, err := disk.Calibrate()
	check(err)
	t.Log(speed)
	if min(speed.DurableWrite, speed.DurableGrow) < FlushDelay || speed.WriteMBs > 1.1*BytesPerSecond/1e6 {
		t.Error("the disk is too fast")
	}
	f, err := os.Open(path)
	check(err)
	check(unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED))
	check(f.Close())
	if read, err := os.ReadFile(path); err != nil || !bytes.Equal(read, data) {
		t.Errorf("the disk returned other data, or the error %v", err)
	}
	check(disk.Close())
	check(os.Remove(disk.Dir)) // fails while the disk is mounted
}
