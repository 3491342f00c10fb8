package moves

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const manualPage = "../../docs/operations/scaling.md"

// manualRunner executes the sh blocks of the manual's sections.
type manualRunner struct {
	*cluster
	sections map[string][]string
}

func readManual() map[string][]string {
	sections, title, inShell := map[string][]string{}, "", false
	for line := range strings.Lines(string(must(os.ReadFile(manualPage)))) {
		switch line = strings.TrimSpace(line); {
		case strings.HasPrefix(line, "```"):
			inShell = line == "```sh"
		case inShell:
			sections[title] = append(sections[title], line)
		case strings.HasPrefix(line, "##"):
			title = strings.TrimLeft(line, "# ")
		}
	}
	return sections
}

var systemctlLine = regexp.MustCompile(`^systemctl (start|stop) odradek +# on broker-(\d)`)

// runSection runs the commands of one section. It maps the manual's disks to those of broker 2.
func (r *manualRunner) runSection(title string) {
	if len(r.sections[title]) == 0 {
		fail("the manual has no commands under %q", title)
	}
	for _, line := range r.sections[title] {
		line = strings.ReplaceAll(line, "/disk2/odradek", r.node(2).LogDirs[1])
		inShell, isOdradekCommand := strings.CutPrefix(line, "odradek ")
		switch m := systemctlLine.FindStringSubmatch(line); {
		case isOdradekCommand:
			inShell, file, saved := strings.Cut(inShell, " > ")
			if printed := r.odradek(inShell).wantExit(0); saved {
				check(os.WriteFile(filepath.Join(r.run.dir, file), []byte(printed), 0o644))
			}
		case m != nil && m[1] == "start":
			r.start(int32(must(strconv.Atoi(m[2]))))
		case m != nil:
			r.stop(int32(must(strconv.Atoi(m[2]))))
		case strings.HasPrefix(line, "# mount the new disk"):
			if has := partitionDirs(r.node(2).LogDirs[1]); len(has) > 0 {
				fail("the disk that is taken out has %v", has)
			}
			check(os.RemoveAll(r.node(2).LogDirs[1]))
		default:
			fail("unsupported command %q", line)
		}
	}
	delete(r.sections, title)
	r.awaitHealthy()
	r.awaitNoThrottles()
}

// wantReplicas checks the replica count of each broker, starting with broker 1, with a tolerance of two.
func (r *manualRunner) wantReplicas(title string, want ...int) {
	var got []int
	for _, n := range r.all {
		got = append(got, len(r.replicasOn(n.id)))
	}
	if !slices.EqualFunc(got, want, func(a, b int) bool { return a == b || b > 0 && max(a-b, b-a) <= 2 }) {
		fail("%s: the brokers have %v replicas, want about %v", title, got, want)
	}
	printPassed("%s: the brokers have %v replicas", title, got)
}

// testManual runs each section of the manual on one cluster under load.
func testManual(run *run) {
	c := run.startCluster(layout{nodes: 5, notStarted: 2, voters: []int32{1, 2, 3}, dirs: 2,
		extraSettings: func(*node) []string {
			return []string{"broker.rack=zone-b", rackSelectorSetting}
		}})
	c.create("ledger", roundRobinAssignment(4, 3, 1, 2, 3), "min.insync.replicas=2")
	c.create("orders", roundRobinAssignment(12, 3, 1, 2, 3), "min.insync.replicas=2")
	c.fill("orders", 64, slices.Repeat([]int{4096}, 12)...)
	l := c.startLedger("ledger", 4)
	r := &manualRunner{c, readManual()}
	r.runDiskSections()
	for _, s := range []struct {
		title string
		has   []int
	}{
		{"Add a broker", []int{12, 12, 12, 12, 0}}, {"Replace a broker", []int{12, 12, 12, 0, 12}},
		{"Rebalance partitions", []int{12, 12, 12, 0, 12}}, {"Reassignment plan files", []int{12, 12, 12, 0, 12}},
		{"Throttle a reassignment", []int{12, 12, 12, 0, 12}},
		{"Rack awareness and follower fetching", []int{12, 12, 12, 0, 12}},
		{"Decommission a broker", []int{16, 16, 16, 0, 0}},
	} {
		if s.title == "Rebalance partitions" || s.title == "Reassignment plan files" {
			r.unbalance()
		}
		r.runSection(s.title)
		r.wantReplicas(s.title, s.has...)
	}
	for title := range r.sections { // any order: one failure is enough
		fail("the section %q was not followed", title)
	}
	l.stopAndVerify()
}

// unbalance moves all replicas off broker 5.
func (r *manualRunner) unbalance() {
	r.odradek("broker drain 5").wantExit(0, "drained")
	r.odradek("broker undrain 5").wantExit(0)
}

func (r *manualRunner) runDiskSections() {
	second := r.node(2).LogDirs[1]
	replicasBefore := len(partitionDirs(second))
	r.runSection("Replace a disk")
	if replicasBefore == 0 || len(partitionDirs(second)) > 0 || len(partitionDirs(r.node(2).LogDirs[0])) != 16 {
		fail("the old disk had %d replicas, the new one has %v", replicasBefore, partitionDirs(second))
	}
	printPassed("Replace a disk: its %d replicas are on the other disk, and the cluster is healthy", replicasBefore)
	r.runSection("Move replicas off a nearly full disk")
	if has := fmt.Sprint(partitionDirs(second)); has != "[orders-1 orders-2]" {
		fail("the second disk has %s", has)
	}
	printPassed("Move replicas off a nearly full disk: the second disk has %v", partitionDirs(second))
}
