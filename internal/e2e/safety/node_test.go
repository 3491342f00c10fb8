package safety

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/internal/testkit/testcluster"
)

// hangTimeout limits every wait, so that a test that hangs fails. No test depends on its exact value.
const hangTimeout = 90 * time.Second

// binary is the program under test.
var binary = os.Getenv("ODRADEK")

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	if binary != "" {
		return m.Run()
	}
	dir, err := os.MkdirTemp("", "odradek")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	binary = filepath.Join(dir, "odradek")
	if out, err := exec.Command("go", "build", "-C", "../../..", "-o", binary, ".").CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "%s%v\n", out, err)
		return 1
	}
	return m.Run()
}

// eventually waits until a condition holds.
func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for end := time.Now().Add(hangTimeout); !condition(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

// node is one `odradek serve` process. A test may change its fields between two starts.
type node struct {
	*testcluster.Node
	t        *testing.T
	logStart int // the offset in the collected output at which the last start begins
}

// newNode prepares a node with free ports and an empty directory. It does not start the node.
func newNode(t *testing.T, id int) *node {
	t.Helper()
	process, err := testcluster.Process(binary, testcluster.Config{Dir: filepath.Join(t.TempDir(), "data")})
	if err != nil {
		t.Fatal(err)
	}
	n := &node{Node: process, t: t}
	n.ID, n.Name = id, fmt.Sprintf("node %d", id)
	n.Settings = []string{fmt.Sprintf("node.id=%d", id)}
	t.Cleanup(func() {
		n.kill()
		if t.Failed() {
			t.Logf("log of %s:\n%s", n.Name, n.Tail())
		}
	})
	return n
}

// set adds settings for the next start.
func (n *node) set(settings ...string) { n.Settings = append(n.Settings, settings...) }

// start runs the process and does not wait for it.
func (n *node) start() {
	n.t.Helper()
	n.logStart = len(n.Said())
	if err := n.Start(); err != nil {
		n.t.Fatal(err)
	}
}

// awaitReady waits until /readyz returns 200.
func (n *node) awaitReady() {
	n.t.Helper()
	if err := n.Await(n.t.Context(), hangTimeout, n.Ready); err != nil {
		n.t.Fatal(err)
	}
}

// stop shuts the node down gracefully.
func (n *node) stop() {
	n.t.Helper()
	if err := n.Stop(hangTimeout); err != nil {
		n.t.Fatal(err)
	}
}

// kill sends SIGKILL, if the process is running.
func (n *node) kill() { _ = n.Kill() }

// log returns the node's output since its last start.
func (n *node) log() string { return n.Said()[n.logStart:] }

// awaitLog waits until the node has logged text since its last start.
func (n *node) awaitLog(text string) {
	n.t.Helper()
	eventually(n.t, fmt.Sprintf("%s logs %q", n.Name, text), func() bool { return strings.Contains(n.log(), text) })
}

// cli runs a command against this broker and returns its exit code and output.
func (n *node) cli(args ...string) (code int, output string) {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(n.t.Context(), hangTimeout)
	defer cancel()
	args = append(slices.Clone(args), "--bootstrap", n.Clients)
	path, err := filepath.Abs(binary)
	if err != nil {
		n.t.Fatal(err)
	}
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Dir = n.t.TempDir() // a reassignment writes its undo file there
	out, err := cmd.CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode(), string(out)
	} else if err != nil {
		n.t.Fatal(err)
	}
	return 0, string(out)
}

// mustCLI runs a command that has to succeed.
func (n *node) mustCLI(args ...string) string {
	n.t.Helper()
	code, out := n.cli(args...)
	if code != 0 {
		n.t.Fatalf("%s: exit code %d: %s", strings.Join(args, " "), code, out)
	}
	return out
}
