package runtime

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/disk/vfs"
)

// TestWantedMounts checks that mount points are read from fstab(5) and systemd.mount(5), without swap entries and
// comments.
func TestWantedMounts(t *testing.T) {
	const table = "# /dev/sdz /comment ext4\nUUID=1 / ext4 defaults 0 1\nUUID=2\t/data/  xfs noatime,nofail 0 " +
		"2\nUUID=3 none swap sw\n/dev/sdb1 /my\\040disk ext4\n"
	var points []string
	for _, w := range append(fstabMounts(table, "fstab"),
		unitMounts("[Mount]\nWhat=/dev/sdc\nWhere = /srv/kafka\nType=ext4\n", "unit")...) {
		points = append(points, w.point)
	}
	if got := strings.Join(points, ","); got != "/,/data,/my disk,/srv/kafka" {
		t.Errorf("%s", got)
	}
	for path, want := range map[string]bool{"/data": true, "/data/kafka": true, "/database": false, "/": false} {
		if got := within(path, "/data"); got != want {
			t.Errorf("within(%s, /data) = %t", path, got)
		}
	}
	if within("/data", "/") {
		t.Error("the root is treated as a mount that can be missing")
	}
}

// TestIsMounted checks that a disk or a bind mount of another directory counts as mounted. A directory that systemd has
// bind-mounted onto itself does not.
func TestIsMounted(t *testing.T) {
	const info = `22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
30 22 8:17 / /data rw shared:2 - xfs /dev/sdb1 rw
31 22 8:1 /own /own rw - ext4 /dev/sda1 rw
32 22 8:1 /srv/other /bound rw - ext4 /dev/sda1 rw
33 22 0:40 / /auto rw - autofs systemd-1 rw
34 30 8:17 /kafka /data/kafka rw - xfs /dev/sdb1 rw
35 22 8:33 / /my\040disk rw - ext4 /dev/sdc1 rw
36 22 8:33 / /both rw - ext4 /dev/sdc1 rw
37 36 8:33 / /both rw - ext4 /dev/sdc1 rw
`
	for point, want := range map[string]bool{"/data": true, "/own": false, "/bound": true, "/auto": false,
		"/data/kafka": false, "/my disk": true, "/both": true, "/none": false} {
		if got := isMounted(info, point); got != want {
			t.Errorf("isMounted(%s) = %t", point, got)
		}
	}
}

// TestDiskNotMounted checks that an empty directory is rejected if fstab or a mount unit expects a disk there.
func TestDiskNotMounted(t *testing.T) {
	root, disk := t.TempDir(), t.TempDir()
	write := func(name, text string) {
		t.Helper()
		path := filepath.Join(root, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755),
			os.WriteFile(path, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	dir := filepath.Join(disk, "kafka")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	write("proc/self/mountinfo", "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n")
	if err := checkMountedIn(root, dir); err != nil {
		t.Errorf("no disk is configured: %v", err)
	}
	for _, file := range []string{"etc/systemd/system/a.mount", "etc/fstab"} {
		write(file, map[bool]string{true: "/dev/sdb1 " + disk + " ext4\n",
			false: "[Mount]\nWhere=" + disk + "\n"}[file == "etc/fstab"])
		if err := checkMountedIn(root, dir); !errors.Is(err, errUnmounted) ||
			!strings.Contains(err.Error(), "mount "+disk) || !strings.Contains(err.Error(), file) {
			t.Errorf("%s: %v", file, err)
		}
		write("etc/systemd/system/a.mount", "")
	}
	write("proc/self/mountinfo", "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n23 22 8:17 / "+disk+" rw - ext4 /dev/sdb1 rw\n")
	if err := checkMountedIn(root, dir); err != nil {
		t.Errorf("the disk is mounted: %v", err)
	}
}

// TestNewClusterIsLogged checks that the first start logs the directory and the cluster ID, and that the second does
// not.
func TestNewClusterIsLogged(t *testing.T) {
	disk, logs := newPowerDisk(), new(logLines)
	start := func(id string) error {
		n, err := Start(t.Context(), Options{ClusterID: id, FS: []vfs.FS{disk.mount()}, Paths: []string{"/disk/orders"},
			Log:    slog.New(slog.NewTextHandler(logs, nil)),
			Config: []contract.KeyValue{{Key: "listeners", Value: "PLAINTEXT://127.0.0.1:0"}}})
		if err == nil {
			stop(t, n)
		}
		return err
	}
	for _, bad := range []string{strings.Repeat("x", clusterIDMax+1), "a\nb", "café"} {
		if err := start(bad); err == nil || !strings.Contains(err.Error(), "CLUSTER_ID") {
			t.Errorf("cluster ID %q: %v", bad, err)
		}
	}
	for range 2 { // Kafka accepts any text as a cluster ID.
		if err := start("orders test/1="); err != nil {
			t.Fatal(err)
		}
	}
	output := logs.with("a new cluster begins")
	if len(output) != 1 || !strings.Contains(output[0], "level=WARN") || !strings.Contains(output[0], "/disk/orders") ||
		!strings.Contains(output[0], "orders test/1=") {
		t.Errorf("the node logged %q", output)
	}
	if err := start("other"); err == nil || !strings.Contains(err.Error(), "belong to the cluster orders test/1=") {
		t.Errorf("a start with another cluster ID: %v", err)
	}
}
