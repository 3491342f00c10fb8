package safety

import (
	"bufio"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"testing"

	"odradek/internal/testkit/need"
)

// privateMounts is a mount namespace. The namespace and its mounts are removed when the test ends.
type privateMounts struct {
	t             *testing.T
	dir           string   // an empty directory, passed to scripts as $D
	commandPrefix []string // the nsenter arguments that run a command in the namespace
}

// newPrivateMounts skips the test unless it runs as root and finds the tools.
func newPrivateMounts(t *testing.T, tools ...string) *privateMounts {
	t.Helper()
	for _, tool := range append(tools, "unshare", "nsenter") {
		need.Tool(t, tool)
	}
	dir := t.TempDir()
	holder := exec.Command("unshare", "--mount", "sh", "-c", "echo; read _")
	stdin, _ := holder.StdinPipe()
	stdout, _ := holder.StdoutPipe()
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = stdin.Close()
		_ = holder.Wait() // ignore the exit code, because read fails at the end of its input
	})
	if _, err := bufio.NewReader(stdout).ReadString('\n'); err != nil {
		t.Skip("needs root, to create a mount namespace")
	}
	return &privateMounts{t, dir, []string{"nsenter", "--mount", "--target", strconv.Itoa(holder.Process.Pid)}}
}

func (m *privateMounts) command(script string) *exec.Cmd {
	line := slices.Concat(m.commandPrefix, []string{"sh", "-ec", script})
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Env = append(os.Environ(), "D="+m.dir)
	return cmd
}

// sh runs a script in the namespace, and fails the test if the script fails.
func (m *privateMounts) sh(script string) {
	m.t.Helper()
	if out, err := m.command(script).CombinedOutput(); err != nil {
		m.t.Fatalf("%s: %v: %s", script, err, out)
	}
}

// needDevice skips the test if a device file is missing, as in most containers.
func (m *privateMounts) needDevice(path string) {
	m.t.Helper()
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		m.t.Skipf("needs %s: %v", path, err)
	}
	_ = file.Close()
}
