package safety

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// dirCopy is a saved copy of a directory. An empty copyPath means that restoring it deletes the directory.
type dirCopy struct{ originalPath, copyPath string }

func (n *node) copyDir(dir string) dirCopy {
	n.t.Helper()
	c := dirCopy{dir, filepath.Join(n.t.TempDir(), "copy")}
	if out, err := exec.Command("cp", "-a", "--sparse=always", c.originalPath,
		c.copyPath).CombinedOutput(); err != nil {
		n.t.Fatalf("%s%v", out, err)
	}
	return c
}

// backup copies a directory while the node is stopped, and starts the node again.
func (n *node) backup(dir string) dirCopy {
	n.t.Helper()
	n.stop()
	c := n.copyDir(dir)
	n.start()
	n.awaitReady()
	return c
}

// snapshot copies a directory while the node is suspended with SIGSTOP, which simulates a disk snapshot.
func (n *node) snapshot(dir string) dirCopy {
	n.t.Helper()
	if err := n.Hold(); err != nil {
		n.t.Skip(err)
	}
	c := n.copyDir(dir)
	if err := n.Release(); err != nil {
		n.t.Fatal(err)
	}
	return c
}

// restore replaces a directory with its copy, or removes it if there is none. The node must be down.
func (n *node) restore(c dirCopy) {
	n.t.Helper()
	err := os.RemoveAll(c.originalPath)
	if err == nil && c.copyPath != "" {
		err = os.Rename(c.copyPath, c.originalPath)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

// wipe removes the node's directory.
func (n *node) wipe() { n.t.Helper(); n.restore(dirCopy{originalPath: n.Data}) }

// startOnceWith starts the node with additional flags that apply to this start only.
func (n *node) startOnceWith(flags ...string) {
	n.t.Helper()
	before := n.Flags
	n.Flags = slices.Concat(before, flags)
	n.start()
	n.Flags = before
}

// awaitExit waits until the process has exited, and checks that its log contains text.
func (n *node) awaitExit(text string) {
	n.t.Helper()
	eventually(n.t, n.Name+" exits", func() bool { return !n.Running() })
	if n.kill(); !strings.Contains(n.log(), text) {
		n.t.Fatalf("%s has exited without logging %q", n.Name, text)
	}
}

// awaitServing waits until the broker responds, whether or not its partitions are in sync.
func (n *node) awaitServing() {
	n.t.Helper()
	n.awaitLog("msg=ready")
	eventually(n.t, n.Name+" responds", func() bool {
		_, err := n.request(kmsg.NewPtrApiVersionsRequest())
		return err == nil
	})
}

// expectOffline fails the test if the broker sees a leader for partition 0.
func (n *node) expectOffline(topic string) {
	n.t.Helper()
	if p, ok := n.partition(topic); !ok || p.Leader >= 0 {
		n.t.Fatalf("%s must be offline; %s sees leader %d (known: %t)", topic, n.Name, p.Leader, ok)
	}
}

// awaitHealth waits until `cluster health` exits with code 10 and its output contains text.
func (n *node) awaitHealth(text string) {
	n.t.Helper()
	eventually(n.t, "cluster health prints "+text, func() bool {
		code, out := n.cli("cluster", "health")
		return code == 10 && strings.Contains(out, text)
	})
}

// expectNoExitOrTruncation fails the test if one of the nodes has exited or has truncated committed records.
func (c *cluster) expectNoExitOrTruncation(ids ...int) {
	c.t.Helper()
	c.each(ids, func(n *node) {
		if !n.Running() || strings.Contains(n.Said(), "committed-cut") || strings.Contains(n.Said(), "scope=node") {
			c.t.Fatalf("%s has exited or truncated committed records", n.Name)
		}
	})
}
