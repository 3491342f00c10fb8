package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"odradek/internal/e2e/brokers"
)

// franzTests are those of franz-go's own tests that read in groups: chains of them, whose members come and go, on three assignors, dynamic and static. Transactions, share groups and
// KIP-848 are not served: its tests skip the last by themselves.
const franzTests, franzLeftOut = "Group|Consum|Poll|Commit|Coordinator", "Txn|Share"

// TestFranzGoOwnTests runs franz-go's tests, from its source as the module proxy has it, against one node and against three.
func TestFranzGoOwnTests(t *testing.T) {
	const pkg = "github.com/twmb/franz-go/pkg/kgo"
	tests := filepath.Join(t.TempDir(), "kgo.test")
	if out, err := exec.Command("go", "test", "-c", "-o", tests, pkg).CombinedOutput(); err != nil {
		t.Fatalf("franz-go's tests do not build: %v\n%s", err, out)
	}
	source, err := exec.Command("go", "list", "-f", "{{.Dir}}", pkg).Output()
	if err != nil {
		t.Fatal(err)
	}
	run := func(t *testing.T, replicas int, at ...string) {
		cmd := exec.CommandContext(deadline(t, 5*time.Minute), tests, "-test.v", "-test.run", franzTests, "-test.skip", franzLeftOut)
		cmd.Dir = strings.TrimSpace(string(source)) // some look at the files beside them
		cmd.Env = append(os.Environ(), "KGO_SEEDS="+strings.Join(at, ","), fmt.Sprint("KGO_TEST_RF=", replicas), fmt.Sprint("KGO_TEST_RECORDS=", recordCount), "KGO_LOG_LEVEL=none")
		out, err := cmd.CombinedOutput()
		for _, name := range []string{"GroupSimple/classic", "GroupETL/range", "GroupETL/cooperative-sticky", "GroupETL/cooperative-sticky/static"} {
			if !strings.Contains(string(out), "--- PASS: Test"+name+" ") {
				t.Errorf("%s did not pass", name)
			}
		}
		if err != nil {
			t.Errorf("%v\n%s\n%s", err, strings.Join(regexp.MustCompile(`(?m)^ *--- FAIL.*(\n    .*)*`).FindAllString(string(out), -1), "\n"), tail(string(out), 3000))
		}
	}
	t.Run("one node", func(t *testing.T) { run(t, 1, start(t).address) })
	t.Run("three nodes", func(t *testing.T) {
		path, err := binary()
		if err != nil {
			t.Fatal(err)
		}
		dir := t.TempDir()
		c, err := brokers.StartCluster(path, dir, brokers.Loopback(3, dir), nil)
		t.Cleanup(c.End)
		if err != nil {
			t.Fatal(err)
		}
		run(t, 3, c.Bootstrap()...)
	})
}
