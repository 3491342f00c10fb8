// Package e2e runs clients that we did not write against a real node: a process with real files and sockets.
package e2e

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"odradek/internal/base/freeport"
	"odradek/internal/testkit/testcluster"
)

// binary is the odradek under test: $ODRADEK, or built from the tree.
var binary = sync.OnceValues(func() (string, error) {
	if path := os.Getenv("ODRADEK"); path != "" {
		return path, nil
	}
	dir, err := os.MkdirTemp("", "odradek")
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "odradek")
	cmd := exec.Command("go", "build", "-o", path, ".")
	cmd.Dir = "../.."
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%s: %w", out, err)
	}
	return path, nil
})

// node is one process. Its data lie in a directory that ends with the test.
type node struct {
	*testcluster.Node
	t       *testing.T
	data    string
	address string // of clients
	admin   string
}

// freeAddress returns a loopback address that nobody listens on.
func freeAddress(t *testing.T) string {
	t.Helper()
	free, err := freeport.Addresses(1)
	if err != nil {
		t.Fatal(err)
	}
	return free[0]
}

// start runs a node on an empty directory and waits until it is ready.
func start(t *testing.T, set ...string) *node {
	n := prepare(t, set...)
	n.run()
	return n
}

// prepare is start without starting the process.
func prepare(t *testing.T, set ...string) *node {
	t.Helper()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	p, err := testcluster.Process(path, testcluster.Config{Dir: filepath.Join(dir, "data"), Settings: set})
	if err != nil {
		t.Fatal(err)
	}
	p.Name, p.WorkDir = "the node", dir
	n := &node{Node: p, t: t, data: p.Data, address: p.Clients, admin: p.Admin}
	t.Cleanup(func() {
		n.kill()
		if t.Failed() {
			t.Logf("log of the node:\n%s", tail(n.Said(), 4000))
		}
	})
	return n
}

func tail(s string, n int) string { return s[max(0, len(s)-n):] }

func (n *node) run() {
	n.t.Helper()
	if err := (testcluster.Cluster{n.Node}).Start(n.t.Context(), time.Minute); err != nil {
		n.t.Fatal(err)
	}
}

// kill ends the process with SIGKILL; nothing in it gets to run.
func (n *node) kill() { _ = n.Kill() }

// stop ends it with SIGTERM and demands a clean end.
func (n *node) stop() {
	n.t.Helper()
	if err := n.Stop(2 * time.Minute); err != nil {
		n.t.Fatal(err)
	}
}

// memory returns the resident set of the process in bytes.
func (n *node) memory() int64 { return n.resident("VmRSS:") }

// resident returns a size from the process's status. "RssAnon:" leaves out the pages of the executable, which the node
// unmaps after its start and maps again as it runs new code.
func (n *node) resident(field string) int64 {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.PID()))
	if err != nil {
		n.t.Fatal(err)
	}
	for s := bufio.NewScanner(bytes.NewReader(text)); s.Scan(); {
		if rest, ok := strings.CutPrefix(s.Text(), field); ok {
			var kb int64
			fmt.Sscan(rest, &kb)
			return kb << 10
		}
	}
	n.t.Fatal("no " + field)
	return 0
}
