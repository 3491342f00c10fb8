package safety

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/internal/checks/need"
)

var allRestores = flag.Bool("all-restores", need.IsLong(), "run every combination of TestRestoredBroker")

var (
	early = []string{"a", "b"}
	late  = []string{"c", "d"}
	whole = []string{"a", "b", "c", "d"}
	three = []int{1, 2, 3}
)

// separateRoles is one controller with three brokers.
func separateRoles(settings ...string) layout {
	return layout{controllers: []int{100}, brokers: three, settings: settings}
}

// restoreCase is one way in which broker 1 comes to have older state than the cluster believes.
type restoreCase struct {
	combined bool   // the brokers are the controllers, too
	minISR   int    // with 1, broker 1 may have acknowledged records by itself
	source   string // backup, snapshot, wiped, one-directory or partition-directory
	crash    bool   // the brokers are killed instead of stopped
	first    bool   // broker 1 starts before the others
}

func (r restoreCase) String() string {
	return fmt.Sprintf("%s combined=%t minISR=%d crash=%t first=%t", r.source, r.combined, r.minISR, r.crash, r.first)
}

// restoreCases returns all combinations, or a sample that has each value of each dimension.
func restoreCases() (all []restoreCase) {
	if !*allRestores {
		return []restoreCase{{false, 2, "backup", false, true}, {false, 1, "backup", false, false},
			{false, 2, "snapshot", true, true}, {true, 1, "snapshot", true, false}, {false, 1, "wiped", false, true},
			{false, 2, "one-directory", false, true}, {false, 2, "partition-directory", false, true}}
	}
	for _, source := range []string{"backup", "snapshot", "wiped", "one-directory", "partition-directory"} {
		for i := range 16 {
			all = append(all, restoreCase{i&1 != 0, 1 + i>>1&1, source, i&4 != 0, i&8 != 0})
		}
	}
	return all
}

// older returns the state that the case restores later.
func (r restoreCase) older(n *node, second string) copyOf {
	switch r.source {
	case "backup":
		return n.backup(n.Data)
	case "snapshot":
		return n.snapshot(n.Data)
	case "one-directory":
		return n.backup(second)
	case "partition-directory":
		return n.backup(filepath.Join(n.Data, "orders-0"))
	}
	return copyOf{of: n.Data}
}

// Whatever broker 1 is restored from, and whenever it starts, no acknowledged record is lost. Only with
// min.insync.replicas=1 may the partition wait for the operator.
func TestRestoredBroker(t *testing.T) {
	t.Parallel()
	for _, r := range restoreCases() {
		t.Run(r.String(), func(t *testing.T) {
			t.Parallel()
			l := separateRoles(fmt.Sprint("min.insync.replicas=", r.minISR))
			if r.combined {
				l.controllers = three
			}
			c := newCluster(t, l)
			restored, second := c.nodes[1], filepath.Join(t.TempDir(), "second")
			if r.source == "one-directory" {
				restored.set("log.dirs=" + restored.Data + "," + second)
			}
			c.start(c.ids()...)
			c.awaitReady(c.ids()...)
			c.createTopic("orders", 1, 2, 3)
			if c.produce("orders", early...); r.source == "one-directory" {
				restored.mustCLI("broker", "move", "1", "orders-0", "--to", second)
			}
			older := r.older(restored, second)
			c.nodes[2].awaitISR("orders", 1, 2, 3)
			c.produce("orders", late...)
			r.restart(c, older)
			eventually(t, "orders has a leader", func() bool {
				p, ok := c.nodes[2].partition("orders")
				if ok && p.Leader < 0 && r.minISR == 1 && c.allReport("orders") {
					c.nodes[2].cli("cluster", "elect", "--accept-data-loss", "orders-0")
				}
				return ok && p.Leader >= 0
			})
			c.nodes[2].awaitISR("orders", 1, 2, 3)
			c.expect("orders", whole...)
			c.expectIntact(c.ids()...)
			c.nodes[2].mustCLI("cluster", "health", "--wait")
		})
	}
}

// restart takes all brokers down, broker 1 last, restores broker 1 and starts them again.
func (r restoreCase) restart(c *cluster, older copyOf) {
	if r.crash {
		c.kill(3, 2, 1)
	} else {
		c.stop(3, 2, 1)
	}
	c.nodes[1].restore(older)
	order := [][]int{{2, 3}, {1}}
	if r.first {
		order = [][]int{{1}, {2, 3}}
	}
	for _, ids := range order {
		if c.start(ids...); !r.combined || len(ids) > 1 { // a combined node alone has no quorum
			c.each(ids, (*node).awaitServing)
		}
	}
	c.each(three, (*node).awaitServing)
}

// allReport reports whether every broker knows that the topic has no leader.
func (c *cluster) allReport(topic string) bool {
	for _, id := range c.brokers {
		if p, ok := c.nodes[id].partition(topic); !ok || p.Leader >= 0 {
			return false
		}
	}
	return true
}

// The only replica of a partition is not served from a backup or an empty disk until the operator
// accepts the loss.
func TestRestoredOnlyReplica(t *testing.T) {
	t.Parallel()
	for source, left := range map[string][]string{"backup": early, "wiped": nil} {
		t.Run(source, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1}})
			n := c.nodes[1]
			c.createTopic("orders", 1)
			c.produce("orders", early...)
			older := restoreCase{source: source}.older(n, "")
			c.produce("orders", late...)
			n.stop()
			n.restore(older)
			n.start()
			n.awaitServing()
			n.expectOffline("orders")
			n.awaitHealth("orders-0")
			if out := n.mustCLI("cluster", "elect"); !strings.Contains(out, "orders\t0\toffline") {
				t.Fatalf("cluster elect lists %q", out)
			}
			n.expectOffline("orders")
			n.mustCLI("cluster", "elect", "--accept-data-loss")
			c.produce("orders", "x")
			c.expect("orders", append(left[:len(left):len(left)], "x")...)
		})
	}
}

// A start on the wrong, empty volume costs nothing once the right one is back.
func TestVolumeComesBack(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1}})
	n := c.nodes[1]
	c.createTopic("orders", 1)
	c.produce("orders", whole...)
	n.stop()
	right := n.copyDir(n.Data)
	n.wipe()
	n.start()
	n.awaitServing()
	n.stop()
	n.restore(right)
	n.start()
	c.expect("orders", whole...)
}

// A wiped broker copies a partition again although it was an eligible leader of it.
func TestWipedEligibleReplica(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1, 2},
		settings: []string{"min.insync.replicas=2"}})
	c.createTopic("orders", 1, 2)
	c.produce("orders", early...)
	c.stop(1)
	c.nodes[1].wipe()
	c.start(1)
	c.produce("orders", late...)
	c.expect("orders", whole...)
}

// An outdated copy in a directory that was offline does not lead while the current copy is offline.
func TestOutdatedPartitionDirectory(t *testing.T) {
	t.Parallel()
	c := newCluster(t, layout{controllers: []int{100}, brokers: []int{1, 2}})
	n, a, b := c.nodes[1], filepath.Join(t.TempDir(), "a"), filepath.Join(t.TempDir(), "b")
	n.set("log.dirs=" + n.Data + "," + a + "," + b)
	c.start(c.ids()...)
	c.awaitReady(c.ids()...)
	reassign := func(replicas string) {
		plan := filepath.Join(t.TempDir(), "plan.json")
		text := `{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[` + replicas + `]}]}`
		if err := os.WriteFile(plan, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		c.nodes[2].mustCLI("cluster", "balance", "--apply", plan, "--throttle", "off")
	}
	restartWithout := func(offline string, back ...copyOf) (away copyOf) {
		n.stop()
		for _, dir := range back {
			n.restore(dir)
		}
		if offline != "" { // a file takes its place
			away = n.copyDir(offline)
			n.restore(copyOf{of: offline})
			if err := os.WriteFile(offline, nil, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		n.start()
		n.awaitServing()
		return away
	}
	c.createTopic("orders", 1)
	c.produce("orders", early...)
	n.mustCLI("broker", "move", "1", "orders-0", "--to", a)
	reassign("2,1")
	oldA := restartWithout(a)
	reassign("2")
	reassign("2,1")
	n.mustCLI("broker", "move", "1", "orders-0", "--to", b)
	reassign("1")
	c.produce("orders", late...)
	oldB := restartWithout(b, oldA)
	n.expectOffline("orders")
	n.awaitLog("msg=replica-withheld")
	restartWithout("", oldB)
	c.expect("orders", whole...)
}

// hiddenRestore restores brokers 1 and 2 from snapshots while broker 3 is down, so that nothing shows
// the restore. It returns when broker 3 is back and refuses to truncate.
func hiddenRestore(t *testing.T) *cluster {
	c := startCluster(t, separateRoles("min.insync.replicas=2"))
	c.createTopic("orders", 1, 2, 3)
	c.produce("orders", early...)
	first, second := c.nodes[1].snapshot(c.nodes[1].Data), c.nodes[2].snapshot(c.nodes[2].Data)
	c.nodes[3].awaitISR("orders", 1, 2, 3)
	c.produce("orders", late...)
	c.produce("orders", "e") // broker 3 now knows that the records before it are committed
	c.stop(3)
	c.kill(2, 1)
	c.nodes[1].restore(first)
	c.nodes[2].restore(second)
	c.start(1, 2)
	c.produce("orders", "x")
	c.start(3)
	c.nodes[3].awaitLog("level=ERROR msg=truncation-refused")
	c.nodes[1].awaitHealth("broker 3 has committed records that a leader lacks")
	if c.expectIntact(3); c.nodes[3].Ready(t.Context()) {
		t.Error("broker 3 is ready although it cannot follow")
	}
	return c
}

// A follower truncates committed records only when the operator accepts that, and reports it.
func TestFollowerGivesUpCommittedRecords(t *testing.T) {
	t.Parallel()
	c := hiddenRestore(t)
	healthy := c.nodes[3]
	healthy.stop()
	healthy.startOnceWith("--accept-data-loss")
	healthy.awaitLog("level=ERROR msg=committed-cut")
	c.nodes[1].awaitISR("orders", 1, 2, 3)
	c.nodes[1].awaitHealth("broker 3 has truncated")
	eventually(t, "the truncation is counted", func() bool {
		_, text, _ := healthy.Get(t.Context(), "/metrics")
		return strings.Contains(text, "odradek_committed_truncations_total 1")
	})
}

// The operator can instead make the follower lead, which gives up what was written since the restore.
func TestFollowerKeepsCommittedRecords(t *testing.T) {
	t.Parallel()
	c := hiddenRestore(t)
	c.stop(1, 2)
	c.nodes[3].awaitHealth("no leader for orders-0,")
	c.nodes[3].mustCLI("cluster", "elect", "--accept-data-loss", "orders-0")
	c.start(1, 2)
	c.nodes[3].awaitISR("orders", 1, 2, 3)
	c.expect("orders", "a", "b", "c", "d", "e")
	c.expectIntact(3)
}
