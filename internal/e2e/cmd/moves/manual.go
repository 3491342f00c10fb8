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

// reader follows the manual: it types what stands in the sh blocks of a section.
type reader struct {
	*cluster
	sections map[string][]string
}

func readManual() map[string][]string {
	sections, title, typed := map[string][]string{}, "", false
	for line := range strings.Lines(string(must(os.ReadFile(manualPage)))) {
		switch line = strings.TrimSpace(line); {
		case strings.HasPrefix(line, "```"):
			typed = line == "```sh"
		case typed:
			sections[title] = append(sections[title], line)
		case strings.HasPrefix(line, "##"):
			title = strings.TrimLeft(line, "# ")
		}
	}
	return sections
}

var service = regexp.MustCompile(`^systemctl (start|stop) odradek +# on broker-(\d)`)

// follow types a section. The disks that the manual names are those of broker 2.
func (r *reader) follow(title string) {
	if len(r.sections[title]) == 0 {
		fail("the manual has nothing to type under %q", title)
	}
	for _, line := range r.sections[title] {
		line = strings.ReplaceAll(line, "/disk2/odradek", r.node(2).LogDirs[1])
		typed, ours := strings.CutPrefix(line, "odradek ")
		switch m := service.FindStringSubmatch(line); {
		case ours:
			typed, file, saved := strings.Cut(typed, " > ")
			if printed := r.odradek(typed).ends(0); saved {
				check(os.WriteFile(filepath.Join(r.run.dir, file), []byte(printed), 0o644))
			}
		case m != nil && m[1] == "start":
			r.start(int32(must(strconv.Atoi(m[2]))))
		case m != nil:
			r.stop(int32(must(strconv.Atoi(m[2]))))
		case strings.HasPrefix(line, "# mount the new disk"):
			if has := folders(r.node(2).LogDirs[1]); len(has) > 0 {
				fail("the disk that is taken out has %v", has)
			}
			check(os.RemoveAll(r.node(2).LogDirs[1]))
		default:
			fail("nobody knows how to type %q", line)
		}
	}
	delete(r.sections, title)
	r.awaitHealthy()
	r.awaitNoThrottles()
}

// has demands how many replicas brokers have, from broker 1 on, give or take two.
func (r *reader) has(title string, want ...int) {
	var got []int
	for _, n := range r.all {
		got = append(got, len(r.replicasOn(n.id)))
	}
	if !slices.EqualFunc(got, want, func(a, b int) bool { return a == b || b > 0 && max(a-b, b-a) <= 2 }) {
		fail("%s: the brokers have %v replicas, want about %v", title, got, want)
	}
	holds("%s: the brokers have %v replicas", title, got)
}

// manualPart follows each section of the manual, on one cluster under load.
func manualPart(run *run) {
	c := run.cluster(layout{nodes: 5, later: 2, voters: []int32{1, 2, 3}, dirs: 2, set: func(*node) []string {
		return []string{"broker.rack=zone-b", selector}
	}})
	c.create("ledger", striped(4, 3, 1, 2, 3), "min.insync.replicas=2")
	c.create("orders", striped(12, 3, 1, 2, 3), "min.insync.replicas=2")
	c.fill("orders", 64, slices.Repeat([]int{4096}, 12)...)
	l := c.ledger("ledger", 4)
	r := &reader{c, readManual()}
	r.disks()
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
		r.follow(s.title)
		r.has(s.title, s.has...)
	}
	for title := range r.sections { // any order: one is enough
		fail("the section %q was not followed", title)
	}
	l.settle()
}

// unbalance takes all replicas from broker 5.
func (r *reader) unbalance() {
	r.odradek("broker drain 5").ends(0, "drained")
	r.odradek("broker undrain 5").ends(0)
}

func (r *reader) disks() {
	second := r.node(2).LogDirs[1]
	had := len(folders(second))
	r.follow("Replace a disk")
	if had == 0 || len(folders(second)) > 0 || len(folders(r.node(2).LogDirs[0])) != 16 {
		fail("the old disk had %d replicas, the new one has %v", had, folders(second))
	}
	holds("Replace a disk: its %d replicas lie on the other disk, and the cluster is healthy", had)
	r.follow("Move replicas off a nearly full disk")
	if has := fmt.Sprint(folders(second)); has != "[orders-1 orders-2]" {
		fail("the second disk has %s", has)
	}
	holds("Move replicas off a nearly full disk: the second disk has %v", folders(second))
}
