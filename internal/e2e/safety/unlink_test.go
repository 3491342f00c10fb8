package safety

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// runInDataDir runs a shell script in the node's data directory.
func (n *node) runInDataDir(script string) {
	n.t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = n.Data
	if out, err := cmd.CombinedOutput(); err != nil {
		n.t.Fatalf("%s: %v: %s", script, err, out)
	}
}

// writeThroughJournal produces to the topic orders until the node has created its write-ahead journal, and then
// produces one more time.
func writeThroughJournal(c *cluster, last string) {
	c.t.Helper()
	eventually(c.t, "the node has a journal", func() bool {
		return c.produceOnce("orders", 8, "x") == nil &&
			exec.Command("sh", "-c", `ls "$0"/*-delete/journal.deleted`, c.nodes[1].Data).Run() == nil
	})
	c.produce("orders", last)
}

func startWithOrders(t *testing.T) (*cluster, *node) {
	c := startCluster(t, layout{controllers: []int{1}, brokers: []int{1}})
	c.nodes[1].mustCLI("topic", "create", "orders", "-p", "8")
	return c, c.nodes[1]
}

func (c *cluster) expectLast(topic, value string) {
	c.t.Helper()
	if got := c.consume(topic); len(got) == 0 || got[len(got)-1] != value {
		c.t.Fatalf("%s holds %q, want %q last", topic, got, value)
	}
}

// TestJournalCleanup simulates a cleanup job that removes files named *-delete, first while the node is running and
// then after a power loss. The node needs a command only if Apache Kafka may have run, because the guard is gone too.
func TestJournalCleanup(t *testing.T) {
	t.Parallel()
	c, n := startWithOrders(t)
	writeThroughJournal(c, "first")
	n.runInDataDir("rm -r ./*-delete")
	n.awaitLog("another process removed or replaced the journal")
	writeThroughJournal(c, "second")
	n.kill()
	// The last record was synced only in the journal. With write-behind, the segment usually lacks it already.
	const cleanUp = "if grep -q %s orders-0/*.log; then truncate -s -10 orders-0/*.log; fi; rm -r ./*-delete"
	n.runInDataDir(fmt.Sprintf(cleanUp, "second"))
	n.startAndAwaitReady()
	c.expectLast("orders", "second")

	writeThroughJournal(c, "third")
	n.kill()
	n.runInDataDir(fmt.Sprintf(cleanUp, "third") + " odradek-journal-run_odradek_recover")
	n.start()
	n.awaitExit("")
	_, advice, _ := strings.Cut(n.log(), "`")
	restore, _, found := strings.Cut(advice, "`")
	if !found || !strings.Contains(n.log(), n.Data) {
		t.Fatal("the error names no directory or no command")
	}
	n.runInDataDir(restore)
	n.startAndAwaitReady()
	c.expectLast("orders", "third")
}

// TestActiveSegmentRemoved checks that the node restores a deleted active segment file, continues, and loses none of
// its records.
func TestActiveSegmentRemoved(t *testing.T) {
	t.Parallel()
	c, n := startWithOrders(t)
	c.produce("orders", "a", "b")
	n.runInDataDir("rm orders-0/*.log")
	n.awaitLog("another process removed or replaced an active segment")
	c.produce("orders", "c")
	n.stop()
	n.startAndAwaitReady()
	c.expectValues("orders", "a", "b", "c")
}

// TestPartitionDirectoryRemoved checks that a broker halts if a partition directory is deleted, and replicates the
// partition again after a restart.
func TestPartitionDirectoryRemoved(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{1}, brokers: []int{1, 2},
		settings: []string{"broker.session.timeout.ms=2000", "broker.heartbeat.interval.ms=200"}})
	c.createTopic("orders", 2, 1)
	c.produce("orders", "a", "b")
	n := c.nodes[2]
	n.runInDataDir("rm -r orders-0")
	n.awaitLog("could not restore the segment")
	n.awaitExit("")
	n.startAndAwaitReady()
	c.produce("orders", "c")
	n.awaitISR("orders", 1, 2)
	c.expectValues("orders", "a", "b", "c")
}

// TestEmptiedJournalIsReported checks that every command tells of a lost journal, until the operator accepts the loss.
func TestEmptiedJournalIsReported(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{1}, brokers: []int{1},
		settings: []string{"log.write.behind.enable=true"}})
	n := c.nodes[1]
	n.mustCLI("topic", "create", "orders", "-p", "8")
	writeThroughJournal(c, "last")
	n.kill()
	n.runInDataDir(": > odradek-journal")
	const cause = "the journal was removed"
	for _, args := range [][]string{{"dump", "--verify"}, {"recover", "--dry-run"}, {"recover"}} {
		out, err := exec.Command(n.Binary, append(args, n.Data)...).CombinedOutput()
		if err == nil || !strings.Contains(string(out), cause) {
			t.Errorf("%v returns %v, and prints %s", args, err, out)
		}
	}
	n.startAndAwaitReady()
	eventually(t, "health names the journal", func() bool {
		code, out := n.cli("cluster", "health")
		return code != 0 && strings.Contains(out, cause)
	})
	n.runInDataDir("rm odradek-journal-kept-*")
	eventually(t, "the cluster is healthy", func() bool { code, _ := n.cli("cluster", "health"); return code == 0 })
}
