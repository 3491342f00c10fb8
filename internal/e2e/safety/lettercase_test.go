package safety

import (
	"strings"
	"testing"
)

// caseInsensitiveDisk mounts an empty file system that ignores letter case at $D/disk.
func caseInsensitiveDisk(t *testing.T) *privateMounts {
	m := newPrivateMounts(t, "mkntfs", "lowntfs-3g", "mountpoint")
	m.needDevice("/dev/fuse")
	m.sh("cd $D; mkdir disk; truncate -s 200M image; mkntfs -q -F -f image")
	daemon := m.command("exec lowntfs-3g -o ignore_case,no_detach $D/image $D/disk")
	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = daemon.Process.Kill()
		_ = daemon.Wait()
	})
	eventually(t, "the disk is mounted", func() bool { return m.command("mountpoint -q $D/disk").Run() == nil })
	return m
}

// TestCaseInsensitiveLogDirectory checks that a node with a case-insensitive log directory rejects the topic "Orders"
// if "orders" exists, both at its first start and after a restart.
func TestCaseInsensitiveLogDirectory(t *testing.T) {
	t.Parallel()
	for name, dirs := range map[string]string{"mount point": "$D/disk", "below a mount point": "$D/disk/1",
		"second directory": "$D/first,$D/disk"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := caseInsensitiveDisk(t)
			c := newCluster(t, layout{controllers: []int{1}, brokers: []int{1}})
			n := c.nodes[1]
			n.Prefix = m.commandPrefix
			n.set("log.dirs="+strings.ReplaceAll(dirs, "$D", m.dir), "recorder.path="+t.TempDir())
			for range 2 {
				n.startAndAwaitReady()
				n.mustCLI("topic", "create", "orders", "--if-not-exists")
				if code, out := n.cli("topic", "create", "Orders"); code == 0 || !strings.Contains(out, "collides") {
					t.Fatalf("exit code %d: %s", code, out)
				}
				n.stop()
			}
		})
	}
}

// TestCaseInsensitiveBroker runs the controller on a case-sensitive disk, so it accepts the topic "Orders". A broker on
// a case-insensitive disk must keep that topic offline until "orders" is deleted.
func TestCaseInsensitiveBroker(t *testing.T) {
	t.Parallel()
	m := caseInsensitiveDisk(t)
	c := newCluster(t, layout{controllers: []int{1}, brokers: []int{2}})
	n := c.nodes[2]
	n.Prefix = m.commandPrefix
	n.set("log.dirs="+m.dir+"/disk", "recorder.path="+t.TempDir())
	c.start(1, 2)
	n.awaitReady()
	c.createTopic("orders", 2)
	c.produce("orders", "a")
	c.createTopic("Orders", 2)
	n.awaitLog("case-collision")
	n.stop()
	n.startAndAwaitReady()
	c.expectValues("orders", "a")
	n.mustCLI("topic", "delete", "orders")
	c.produce("Orders", "b")
	n.stop()
	n.startAndAwaitReady()
	c.expectValues("Orders", "b")
}
