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
	"odradek/internal/testkit/need"
)

// franzTests selects franz-go's own tests of consumer groups: chains of groups whose members join and leave, with three
// assignors and with dynamic and static membership. franzExcludedTests excludes its transaction and share group tests.
const franzTests, franzExcludedTests = "Group|Consum|Poll|Commit|Coordinator", "Txn|Share"

var (
	currentTest = regexp.MustCompile(`^=== (?:RUN|CONT|NAME) +(\S+)`)
	testMessage = regexp.MustCompile(`^ +\w+\.go:\d+: `)
)

// failureMessages returns the first messages that each failed test logged, from the output of -test.v.
func failureMessages(output string) (messages []string) {
	const perTest = 3
	name, count := "", map[string]int{}
	for line := range strings.Lines(output) {
		if m := currentTest.FindStringSubmatch(line); m != nil {
			name = m[1]
		} else if testMessage.MatchString(line) && count[name] < perTest &&
			strings.Contains(output, "--- FAIL: "+name+" ") {
			count[name]++
			messages = append(messages, name+": "+strings.TrimSpace(line))
		}
	}
	return messages
}

// TestFranzGoOwnTests builds franz-go's tests from the module cache, and runs them against one node and against three.
func TestFranzGoOwnTests(t *testing.T) {
	need.Long(t)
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
		cmd := exec.CommandContext(deadline(t, 5*time.Minute), tests, "-test.v", "-test.run", franzTests, "-test.skip",
			franzExcludedTests)
		cmd.Dir = strings.TrimSpace(string(source)) // some tests read files in their directory
		cmd.Env = append(os.Environ(), "KGO_SEEDS="+strings.Join(at, ","), fmt.Sprint("KGO_TEST_RF=", replicas), fmt.Sprint("KGO_TEST_RECORDS=", recordCount), "KGO_LOG_LEVEL=none")
		out, err := cmd.CombinedOutput()
		for _, name := range []string{"GroupSimple/classic", "GroupETL/range", "GroupETL/cooperative-sticky", "GroupETL/cooperative-sticky/static"} {
			if !strings.Contains(string(out), "--- PASS: Test"+name+" ") {
				t.Errorf("%s did not pass", name)
			}
		}
		if err != nil {
			t.Errorf("%v\n%s", err, tail(string(out), 3000))
			// scripts/test shows only the last lines, so each message of a failed test gets a line at the end.
			for _, message := range failureMessages(string(out)) {
				t.Error(message)
			}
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
