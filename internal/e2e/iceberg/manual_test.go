package iceberg

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestManual runs the sh blocks of the manual page. It changes only the directory of the tables and the node's ports.
func TestManual(t *testing.T) {
	page, err := os.ReadFile("../../../docs/operations/iceberg.md")
	check(t, err)
	dir := t.TempDir()
	text := strings.NewReplacer("/tmp/lake", filepath.Join(dir, "lake"), "\n   ", "\n").Replace(string(page))
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)\n```").FindAllStringSubmatch(text, -1)
	setting, ok := strings.CutPrefix(blocks[0][1], "odradek serve --set ")
	if !ok {
		t.Fatalf("the first block does not start a node: %s", blocks[0][1])
	}
	c := startCluster(t, 1, &lake{}, setting, "iceberg.commit.interval.ms=60000")
	var output string
	for _, block := range blocks[1:] {
		if strings.Contains(block[1], "iceberg resume") {
			c.run("topic", "delete", "orders")
			c.run("topic", "create", "orders", "-c", "odradek.iceberg.mode=schema")
		}
		const prelude = `odradek() { "$BINARY" "$@"; }; python() { "$PYTHON" "$@"; }; `
		cmd := exec.CommandContext(t.Context(), "bash", "-eo", "pipefail", "-c", prelude+block[1])
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "ODRADEK_BOOTSTRAP="+c.nodes[0].Clients, "BINARY="+binary,
			"PYTHON="+tool(t, "client-tools", "python-iceberg"))
		out, err := cmd.CombinedOutput()
		if output += string(out); err != nil {
			t.Fatalf("%s: %v\n%s", block[1], err, out)
		}
	}
	for _, want := range []string{"equal", "['book']", "continues with generation 1"} {
		if !strings.Contains(output, want) {
			t.Errorf("the output lacks %q:\n%s", want, output)
		}
	}
}
