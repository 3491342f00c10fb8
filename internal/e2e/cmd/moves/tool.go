package moves

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

const reassignTool = "org.apache.kafka.tools.reassign.ReassignPartitionsCommand"

// toolStep is one invocation of kafka-reassign-partitions. In its file, DISK-B-N stands for log directory N of broker
// B.
type toolStep struct {
	args, file string
	wantText   string // text that the output must contain
	retry      bool   // repeat the step until the output contains wantText
}

func planFile(entries ...string) string {
	return `{"version":1,"partitions":[` + strings.Join(entries, ",") + `]}`
}

func toolSteps() []toolStep {
	first := `{"topic":"t","partition":0,"replicas":[3,2]}`
	second := `{"topic":"t","partition":1,"replicas":[2,1],"log_dirs":["any","DISK-1-2"]}`
	inside := planFile(`{"topic":"u","partition":0,"replicas":[1],"log_dirs":["DISK-1-2"]}`)
	both := planFile(first, second)
	return []toolStep{
		{"--generate --broker-list 1,2,3 --topics-to-move-json-file", `{"version":1,"topics":[{"topic":"t"}]}`,
			"Proposed", false},
		{"--list", "", "No partition reassignments found", false},
		{"--execute", planFile(`{"topic":"t","partition":0,"replicas":[9]}`), "Unknown broker id 9", false},
		{"--execute", planFile(`{"topic":"t","partition":7,"replicas":[1]}`), "t-7", false},
		{"--execute --disallow-replication-factor-change", planFile(`{"topic":"t","partition":0,"replicas":[1]}`),
			"t-0", false},
		{"--execute --throttle 10000", planFile(first), "Successfully started", false},
		{"--execute", planFile(second), "--additional", false},
		{"--execute --additional --throttle 10000", planFile(strings.Replace(second, "DISK-1-2", "any", 1)),
			"Successfully started", false},
		{"--list", "", "t-1: replicas: 2,1,3. adding: 1. removing: 3.", false},
		{"--verify", planFile(first), "still in progress", false},
		{"--cancel --preserve-throttles", planFile(first), "Successfully cancelled", false},
		{"--list", "", "t-1", false},
		{"--cancel", planFile(first, strings.Replace(second, "DISK-1-2", "any", 1)), "Clearing", false},
		{"--cancel", planFile(first), "None of the specified", false},
		{"--verify", planFile(first), "There is no active reassignment", false},
		{"--execute --throttle 100000000", planFile(first), "Successfully started", false},
		{"--verify", planFile(first), "Clearing topic-level throttles", true},
		{"--execute", both, "Successfully started moving log directory", false},
		{"--verify", both, "Clearing topic-level throttles", true},
		{"--execute --replica-alter-log-dirs-throttle 10000", inside, "Successfully started moving log directory",
			false},
		{"--verify", inside, "still in progress", false},
		{"--cancel", inside, "Clearing", false},
		{"--execute", strings.Replace(inside, "DISK-1-2", "/nowhere", 1), "u-0", false},
		{"--execute --replica-alter-log-dirs-throttle 100000000", inside, "Successfully started moving log directory",
			false},
		{"--verify", inside, "completed successfully", true},
	}
}

// testReassignTool runs the same kafka-reassign-partitions steps on Kafka and on Odradek, and checks that the output is
// identical.
func testReassignTool(r *run) {
	var sides [2]*cluster
	for i := range sides {
		c := r.startCluster(layout{kafka: i == 0, nodes: 3, voters: []int32{1}, dirs: 2,
			extraSettings: func(*node) []string {
				return []string{"replica.fetch.max.bytes=65536"} // the first fetch is never throttled
			}})
		c.create("t", [][]int32{{1, 2}, {2, 3}})
		c.create("u", [][]int32{{1}})
		c.useFirstDirs()
		c.fill("t", 32, 16<<10, 16<<10)
		c.fill("u", 32, 16<<10)
		sides[i] = c
	}
	for n, step := range toolSteps() {
		var printed [2]string
		for i, c := range sides {
			c.await(step.args, func() string {
				if printed[i] = c.tool(n, step); strings.Contains(printed[i], step.wantText) {
					return ""
				} else if !step.retry {
					fail("%s %s did not print %q (Kafka: %v):\n%s", step.args, step.file, step.wantText, c.kafka,
						printed[i])
				}
				return printed[i]
			})
		}
		if printed[0] != printed[1] {
			fail("%s %s\nof Apache Kafka:\n%s\nof ours:\n%s", step.args, step.file, printed[0], printed[1])
		}
		printPassed("%s: the same %d lines (%s)", step.args, strings.Count(printed[0], "\n"), step.wantText)
	}
	for _, c := range sides {
		c.awaitNoThrottles()
		if has := partitionDirs(c.node(1).LogDirs[1]); !slices.Contains(has, "t-1") || !slices.Contains(has, "u-0") {
			fail("the second directory of broker 1 has %v", has)
		}
	}
	printPassed("no throttle is left, and the replicas are in the requested directory")
}

// useFirstDirs moves all replicas into the first log directories, so that both clusters start alike.
func (c *cluster) useFirstDirs() {
	for _, n := range c.all {
		c.odradek(fmt.Sprintf("broker drain %d --dir %s", n.id, n.LogDirs[1])).wantExit(0, "drained")
		c.odradek(fmt.Sprintf("broker undrain %d", n.id)).wantExit(0, "undrained")
	}
}

var (
	proposalText = regexp.MustCompile(`(?s)Proposed partition.*`)
	replicaList  = regexp.MustCompile(`"replicas":\[\d,\d\]`)
	logLines     = regexp.MustCompile(`(?m)^(SLF4J|\[\d{4}-|\d{4}-\d\d-\d\dT).*\n`)
)

// tool runs one step, and returns its output and exit code with cluster-specific details masked.
func (c *cluster) tool(n int, step toolStep) string {
	var mask, fill []string
	for _, node := range c.all {
		for i, dir := range node.LogDirs {
			name := fmt.Sprintf("DISK-%d-%d", node.id, i+1)
			mask, fill = append(mask, dir, name), append(fill, name, dir)
		}
	}
	args := append([]string{"--bootstrap-server", c.bootstrap()}, strings.Fields(step.args)...)
	if step.file != "" {
		path := filepath.Join(c.dir, fmt.Sprint("step-", n, ".json"))
		check(os.WriteFile(path, []byte(strings.NewReplacer(fill...).Replace(step.file)), 0o644))
		if !strings.HasSuffix(step.args, "-file") {
			args = append(args, "--reassignment-json-file")
		}
		args = append(args, path)
	}
	start := time.Now()
	k := c.startCommand(c.java(reassignTool, args...))
	code := k.wait()
	time.Sleep(time.Second - time.Since(start)) // let the brokers apply the change
	text := strings.NewReplacer(mask...).Replace(logLines.ReplaceAllString(k.stdout.String()+k.stderr.String(), ""))
	text = proposalText.ReplaceAllStringFunc(text, func(s string) string { // the proposal is random
		return replicaList.ReplaceAllString(s, `"replicas":[N,N]`)
	})
	return fmt.Sprintf("%sexit code %d\n", text, code)
}
