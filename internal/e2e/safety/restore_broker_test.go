package safety

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

var allRestores = flag.Bool("all-restores", need.IsLong(), "run every combination of TestRestoredBroker")

var (
	earlyValues = []string{"a", "b"}
	lateValues  = []string{"c", "d"}
	allValues   = []string{"a", "b", "c", "d"}
	threeNodes  = []int{1, 2, 3}
)

// separateRoles returns a layout with one dedicated controller and three brokers.
func separateRoles(settings ...string) layout {
	return layout{controllers: []int{100}, brokers: threeNodes, settings: settings}
}

// restoreCase describes how broker 1 is reset to outdated data without the cluster's knowledge.
type restoreCase struct {
	combined    bool   // the brokers are the controllers, too
	minISR      int    // if 1, broker 1 may have the only copy of acknowledged records
	source      string // backup, snapshot, wiped, one-directory or partition-directory
	crash       bool   // the brokers are killed instead of stopped
	startsFirst bool   // broker 1 starts before the others
}

func (r restoreCase) String() string {
	return fmt.Sprintf("%s combined=%t minISR=%d crash=%t first=%t", r.source, r.combined, r.minISR, r.crash,
		r.startsFirst)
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

// takeCopy copies the node's data in the way that r.source specifies. The test restores this copy later.
func (r restoreCase) takeCopy(n *node, second string) dirCopy {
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
	return dirCopy{originalPath: n.Data}
}

// TestRestoredBroker checks that no acknowledged record is lost when broker 1 is restored from outdated data, for each
// kind of copy and each start order. The partition may need a manual leader election only if min.insync.replicas is 1.
func TestRestoredBroker(t *testing.T) {
	t.Parallel()
	for _, r := range restoreCases() {
		t.Run(r.String(), func(t *testing.T) {
			t.Parallel()
			l := separateRoles(fmt.Sprint("min.insync.replicas=", r.minISR))
			if r.combined {
				l.controllers = threeNodes
			}
			c := newCluster(t, l)
			restored, second := c.nodes[1], filepath.Join(t.TempDir(), "second")
			if r.source == "one-directory" {
				restored.set("log.dirs=" + restored.Data + "," + second)
			}
			c.start(c.ids()...)
			c.awaitReady(c.ids()...)
			c.createTopic("orders", 1, 2, 3)
			if c.produce("orders", earlyValues...); r.source == "one-directory" {
				restored.mustCLI("broker", "move", "1", "orders-0", "--to", second)
			}
			oldCopy := r.takeCopy(restored, second)
			c.nodes[2].awaitISR("orders", 1, 2, 3)
			c.produce("orders", lateValues...)
			r.restoreAndRestart(c, oldCopy)
			eventually(t, "orders has a leader", func() bool {
				p, ok := c.nodes[2].partition("orders")
				if ok && p.Leader < 0 && r.minISR == 1 && c.isOfflineOnAllBrokers("orders") {
					c.nodes[2].cli("cluster", "elect", "--accept-data-loss", "orders-0")
				}
				return ok && p.Leader >= 0
			})
			c.nodes[2].awaitISR("orders", 1, 2, 3)
			c.expectValues("orders", allValues...)
			c.expectNoExitOrTruncation(c.ids()...)
			if r.source == "partition-directory" && r.crash {
				restored.removeKeptJournal("a segment lacks records")
			}
			c.nodes[2].mustCLI("cluster", "health", "--wait")
		})
	}
}

// removeKeptJournal follows the manual if the node has kept its journal. Whether it has depends on which records the
// journal held at the crash. The node usually deletes it by itself once its replicas are in sync.
func (n *node) removeKeptJournal(cause string) {
	n.t.Helper()
	eventually(n.t, "the kept journal is gone, or cluster health prints "+cause, func() bool {
		kept, _ := filepath.Glob(filepath.Join(n.Data, "odradek-journal-kept-*"))
		code, out := n.cli("cluster", "health")
		return len(kept) == 0 || code == 10 && strings.Contains(out, cause)
	})
	n.runInDataDir("rm -f odradek-journal-kept-*")
}

// restoreAndRestart stops or kills all brokers, broker 1 last. It then restores broker 1 and starts all of them again.
func (r restoreCase) restoreAndRestart(c *cluster, oldCopy dirCopy) {
	if r.crash {
		c.kill(3, 2, 1)
	} else {
		c.stop(3, 2, 1)
	}
	c.nodes[1].restore(oldCopy)
	order := [][]int{{2, 3}, {1}}
	if r.startsFirst {
		order = [][]int{{1}, {2, 3}}
	}
	for _, ids := range order {
		if c.start(ids...); !r.combined || len(ids) > 1 { // a single combined node has no quorum
			c.each(ids, (*node).awaitServing)
		}
	}
	c.each(threeNodes, (*node).awaitServing)
}

// isOfflineOnAllBrokers reports whether every broker knows that the topic has no leader.
func (c *cluster) isOfflineOnAllBrokers(topic string) bool {
	for _, id := range c.brokers {
		if p, ok := c.nodes[id].partition(topic); !ok || p.Leader >= 0 {
			return false
		}
	}
	return true
}

// TestRestoredOnlyReplica restores the only replica of a partition from a backup or wipes it. The partition must stay
// offline until the operator accepts the data loss.
func TestRestoredOnlyReplica(t *testing.T) {
	t.Parallel()
	for source, survivingValues := range map[string][]string{"backup": earlyValues, "wiped": nil} {
		t.Run(source, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1}})
			n := c.nodes[1]
			c.createTopic("orders", 1)
			c.produce("orders", earlyValues...)
			oldCopy := restoreCase{source: source}.takeCopy(n, "")
			c.produce("orders", lateValues...)
			n.stop()
			n.restore(oldCopy)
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
			c.expectValues("orders", append(survivingValues[:len(survivingValues):len(survivingValues)], "x")...)
		})
	}
}

// TestVolumeComesBack starts a broker on an empty volume by mistake. No data may be lost once the original volume is
// mounted again.
func TestVolumeComesBack(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1}})
	n := c.nodes[1]
	c.createTopic("orders", 1)
	c.produce("orders", allValues...)
	n.stop()
	originalVolume := n.copyDir(n.Data)
	n.wipe()
	n.start()
	n.awaitServing()
	n.stop()
	n.restore(originalVolume)
	n.start()
	c.expectValues("orders", allValues...)
}

// TestWipedEligibleReplica checks that a wiped broker replicates a partition again, even though it was an eligible
// leader replica of that partition.
func TestWipedEligibleReplica(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1, 2},
		settings: []string{"min.insync.replicas=2"}})
	c.createTopic("orders", 1, 2)
	c.produce("orders", earlyValues...)
	c.stop(1)
	c.nodes[1].wipe()
	c.start(1)
	c.produce("orders", lateValues...)
	c.expectValues("orders", allValues...)
}

// TestOutdatedPartitionDirectory leaves an outdated copy of a partition in a log directory that was offline. That copy
// must not become leader while the log directory with the current copy is offline.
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
	restartWithout := func(offline string, toRestore ...dirCopy) (savedCopy dirCopy) {
		n.stop()
		for _, dir := range toRestore {
			n.restore(dir)
		}
		if offline != "" { // replace the directory with a file to take it offline
			savedCopy = n.copyDir(offline)
			n.restore(dirCopy{originalPath: offline})
			if err := os.WriteFile(offline, nil, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		n.start()
		n.awaitServing()
		return savedCopy
	}
	c.createTopic("orders", 1)
	c.produce("orders", earlyValues...)
	n.mustCLI("broker", "move", "1", "orders-0", "--to", a)
	reassign("2,1")
	oldA := restartWithout(a)
	reassign("2")
	reassign("2,1")
	n.mustCLI("broker", "move", "1", "orders-0", "--to", b)
	reassign("1")
	c.produce("orders", lateValues...)
	oldB := restartWithout(b, oldA)
	n.expectOffline("orders")
	n.awaitLog("msg=replica-withheld")
	restartWithout("", oldB)
	c.expectValues("orders", allValues...)
}

// startUndetectedRestore restores brokers 1 and 2 from snapshots while broker 3 is down, so the cluster cannot detect
// the restore. It returns after broker 3 has restarted and has rejected the truncation of its committed records.
func startUndetectedRestore(t *testing.T) *cluster {
	c := startCluster(t, separateRoles("min.insync.replicas=2"))
	c.createTopic("orders", 1, 2, 3)
	c.produce("orders", earlyValues...)
	first, second := c.nodes[1].snapshot(c.nodes[1].Data), c.nodes[2].snapshot(c.nodes[2].Data)
	c.nodes[3].awaitISR("orders", 1, 2, 3)
	c.produce("orders", lateValues...)
	c.produce("orders", "e") // this notifies broker 3 that the earlier records are committed
	c.stop(3)
	c.kill(2, 1)
	c.nodes[1].restore(first)
	c.nodes[2].restore(second)
	c.start(1, 2)
	c.produce("orders", "x")
	c.start(3)
	c.nodes[3].awaitLog("level=ERROR msg=truncation-refused")
	c.nodes[1].awaitHealth("broker 3 has committed records that a leader lacks")
	if c.expectNoExitOrTruncation(3); c.nodes[3].Ready(t.Context()) {
		t.Error("broker 3 is ready although it cannot follow")
	}
	return c
}

// TestFollowerGivesUpCommittedRecords checks that a follower truncates committed records only with --accept-data-loss,
// and that it reports the truncation.
func TestFollowerGivesUpCommittedRecords(t *testing.T) {
	t.Parallel()
	c := startUndetectedRestore(t)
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

// TestFollowerKeepsCommittedRecords checks the alternative: the operator elects the follower as leader, which discards
// the records that were written after the restore.
func TestFollowerKeepsCommittedRecords(t *testing.T) {
	t.Parallel()
	c := startUndetectedRestore(t)
	c.stop(1, 2)
	c.nodes[3].awaitHealth("no leader for orders-0,")
	c.nodes[3].mustCLI("cluster", "elect", "--accept-data-loss", "orders-0")
	c.start(1, 2)
	c.nodes[3].awaitISR("orders", 1, 2, 3)
	c.expectValues("orders", "a", "b", "c", "d", "e")
	c.expectNoExitOrTruncation(3)
}
