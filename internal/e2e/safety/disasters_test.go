//go:build linux

package safety

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

var (
	oneNode       = layout{controllers: []int{1}, brokers: []int{1}}
	twoBrokers    = layout{controllers: []int{100}, brokers: []int{1, 2}}
	staticQuorum  = layout{controllers: threeNodes, brokers: threeNodes}
	dynamicQuorum = layout{controllers: threeNodes, brokers: threeNodes, dynamic: true}
)

// disasters are those of docs/operations/recovery.md. Each function causes one, follows the diagnosis, and returns the
// records that the topic orders must have then. It returns nil if it has checked them itself.
var disasters = []struct {
	name   string
	layout layout
	run    func(*guide) []string
}{
	{"crash", oneNode, crashedNode},
	{"lost only replica", twoBrokers, lostOnlyReplica},
	{"lost static voter", staticQuorum, lostVoter},
	{"lost dynamic voter", dynamicQuorum, lostVoter},
	{"retired voter", dynamicQuorum, retiredVoter},
	{"lost static quorum", staticQuorum, lostQuorum},
	{"lost dynamic quorum", dynamicQuorum, lostQuorum},
	{"restored majority", staticQuorum, restoredMajority},
	{"restored controller", twoBrokers, restoredController},
	{"corrupt metadata", twoBrokers, corruptMetadata},
	{"restored broker", twoBrokers, restoredBroker},
	{"restored directory", twoBrokers, restoredDirectory},
	{"diverged keep leader", layout{}, keepLeader},
	{"diverged keep follower", layout{}, keepFollower},
	{"failed disk", twoBrokers, failedDisk},
	{"full disk", oneNode, fullDisk},
	{"corrupt only replica", oneNode, corruptOnlyReplica},
	{"missing partition", oneNode, missingPartition},
	{"removed journal", oneNode, removedJournal},
	{"corrupt journal", oneNode, corruptJournal},
	{"moved partition", oneNode, movedPartition},
	{"file backup", oneNode, lostClusterWithFileBackup},
	{"deleted topic", oneNode, deletedTopic},
	{"recreated topic", oneNode, recreatedTopic},
	{"lost cluster", oneNode, lostCluster},
	{"damaged backup", oneNode, damagedBackup},
	{"store after restore", oneNode, storeAfterRestore},
	{"clone", oneNode, clonedCluster},
	{"new store", oneNode, newStore},
	{"lost object", oneNode, lostObject},
	{"held point", oneNode, heldPoint},
	{"lost key", oneNode, lostKey},
	{"corrupt compacted topic", oneNode, corruptCompactedTopic},
	{"lost site", oneNode, lostSite},
}

// TestGuidedRecovery recovers from each disaster with only the commands that odradek cluster diagnose prints.
func TestGuidedRecovery(t *testing.T) {
	t.Parallel()
	for i, d := range disasters {
		t.Run(d.name, func(t *testing.T) {
			if i >= 2 {
				need.Long(t)
			}
			t.Parallel()
			g := newGuide(t, d.layout)
			want := d.run(g)
			if g.expectRecovered(); want != nil {
				g.produce("orders", "after")
				g.expectValues("orders", append(slices.Clone(want), "after")...)
			}
		})
	}
}

// withOrders starts the cluster with earlyValues on these replicas, and returns the leader.
func (g *guide) withOrders(replicas ...int32) *node {
	g.launch()
	g.createTopic("orders", replicas...)
	g.produce("orders", earlyValues...)
	return g.nodes[int(replicas[0])]
}

func (g *guide) destroy(ids ...int) {
	g.kill(ids...)
	g.each(ids, (*node).wipe)
}

// electIfOffline waits until orders is in sync. Whether that needs an election depends on the order of the failures.
func (g *guide) electIfOffline() {
	g.each(g.brokers, (*node).awaitServing)
	g.await(0, "no offline partition", func(report string, ok bool) bool {
		if stepsOf(report, "node-down/examine") != nil {
			return false
		}
		for _, s := range stepsOf(report, "partitions-offline/elect") {
			g.perform(s)
		}
		return ok || stepsOf(report, "deletions-paused/resume") != nil && g.isInSync("orders")
	})
}

// isInSync reports whether every broker sees a leader and a full ISR.
func (g *guide) isInSync(topic string) bool {
	return !slices.ContainsFunc(g.brokers, func(id int) bool {
		p, ok := g.nodes[id].partition(topic)
		return !ok || p.Leader < 0 || len(p.ISR) < len(p.Replicas)
	})
}

func crashedNode(g *guide) []string {
	g.withOrders(1).kill()
	g.follow("unreachable/examine", "1:node-crashed/start")
	return earlyValues
}

func lostOnlyReplica(g *guide) []string {
	g.withOrders(2)
	g.destroy(2)
	g.follow("node-down/examine", "2:node-empty/replace", "partitions-offline/elect")
	return []string{}
}

func lostVoter(g *guide) []string {
	g.withOrders(3, 2, 1)
	g.destroy(3)
	g.replaceVoter()
	return earlyValues
}

func retiredVoter(g *guide) []string {
	g.withOrders(3, 1)
	g.destroy(3)
	g.follow("node-down/retire")
	return earlyValues
}

func (g *guide) replaceVoter() {
	g.follow("node-down/examine", "3:node-empty/replace")
	if g.dynamic {
		g.follow("voter-replaced/replace")
	}
}

func lostQuorum(g *guide) []string {
	g.withOrders(1, 2, 3)
	g.destroy(2, 3)
	g.follow("no-controller/examine", "1:quorum-lost/rebuild")
	g.replaceVoter()
	g.electIfOffline()
	g.follow("deletions-paused/resume")
	return earlyValues
}

func restoredMajority(g *guide) []string {
	g.withOrders(3, 2, 1)
	copies := restoreCase{source: "backup"}.takeTwoCopies(g.cluster)
	g.nodes[3].awaitISR("orders", 1, 2, 3)
	g.addTopicAndRecords(3, 2, 1)
	g.kill(1, 2, 3)
	g.nodes[1].restore(copies[0])
	g.nodes[2].restore(copies[1])
	g.start(1, 2)
	g.each([]int{1, 2}, (*node).awaitServing)
	g.start(3)
	exited := 1
	eventually(g.t, "a restored node exits", func() bool { exited = 3 - exited; return !g.nodes[exited].Running() })
	g.kill(1, 2) // the other one may exit too
	g.follow("unreachable/examine", fmt.Sprint(exited, ":metadata-outdated/copy"))
	g.electIfOffline()
	g.follow("deletions-paused/resume")
	return allValues
}

func restoredController(g *guide) []string {
	g.withOrders(1, 2)
	controller := g.nodes[100]
	old := controller.backup(controller.Data)
	g.addTopicAndRecords(1, 2)
	controller.stop()
	controller.restore(old)
	g.startInVain(controller)
	g.follow("100:metadata-outdated/older")
	g.nodes[2].awaitLog("level=ERROR msg=metadata-conflict")
	g.byHand["stop all other nodes"] = g.nodes[2].stop
	g.follow("1:metadata-diverged/follow", "2:metadata-diverged/follow")
	g.electIfOffline()
	g.follow("deletions-paused/resume", "1:saved-records/dump")
	return allValues
}

// corrupt overwrites the first occurrence of a text in the segments of a partition.
func (g *guide) corrupt(n *node, partition, text string) {
	for path, data := range filesBelow(".log", filepath.Join(n.Data, partition)) {
		g.check(os.WriteFile(path, bytes.Replace(data, []byte(text), bytes.ToUpper([]byte(text)), 1), 0o600))
	}
}

func corruptMetadata(g *guide) []string {
	n := g.withOrders(1, 2)
	g.addTopicAndRecords(1, 2)
	n.stop()
	g.corrupt(n, "__cluster_metadata-0", "orders")
	n.start()
	n.awaitLog("msg=metadata-corrupt") // the node copies the log by itself
	return allValues
}

func restoredBroker(g *guide) []string {
	n := g.withOrders(1)
	old := n.backup(n.Data)
	g.produce("orders", lateValues...)
	n.stop()
	n.restore(old)
	n.start()
	g.follow("partitions-offline/elect")
	return earlyValues
}

// withSecondDisk is like withOrders, but node 1 has the partition in a second log directory.
func (g *guide) withSecondDisk(replicas ...int32) (n *node, second string) {
	n = g.nodes[1]
	second = n.Data + "2"
	n.set("log.dirs=" + n.Data + "," + second)
	g.withOrders(replicas...)
	n.mustCLI("broker", "move", "1", "orders-0", "--to", second)
	return n, second
}

func restoredDirectory(g *guide) []string {
	n, second := g.withSecondDisk(1, 2)
	n.mustCLI("broker", "move", "1", "orders-0", "--to", n.Data)
	old := n.backup(n.Data)
	n.mustCLI("broker", "move", "1", "orders-0", "--to", second)
	g.produce("orders", lateValues...)
	n.stop()
	n.restore(old)
	g.startInVain(n)
	g.follow("1:duplicate-partition/set-aside")
	return allValues
}

// diverge replaces the cluster with that of startUndetectedRestore.
func (g *guide) diverge() {
	g.cluster = startUndetectedRestore(g.t)
	g.each(threeNodes, func(n *node) { n.set("log.dirs="+n.Data, "admin.listener="+n.Admin) })
	g.configure()
	g.diagnoses[0] += g.nodes[1].Clients
}

func keepLeader(g *guide) []string {
	g.diverge()
	g.follow("replicas-diverged/leader", "truncated/examine", "3:saved-records/dump")
	return []string{"a", "b", "x"}
}

func keepFollower(g *guide) []string {
	g.diverge()
	g.follow("replicas-diverged/follower", "partitions-offline/elect", "node-down/examine", "1:node-stopped/start")
	g.nodes[3].awaitISR("orders", 1, 3)
	g.follow("node-down/examine", "2:node-stopped/start")
	return []string{"a", "b", "c", "d", "e"}
}

// breakDisk restarts a node with a file in place of a log directory.
func (g *guide) breakDisk(n *node, dir string) {
	n.stop()
	g.check(os.RemoveAll(dir))
	g.check(os.WriteFile(dir, nil, 0o600))
	n.start()
}

func failedDisk(g *guide) []string {
	n, second := g.withSecondDisk(1, 2)
	g.breakDisk(n, second)
	g.byHand["mount an empty one"] = func() { g.check(os.Remove(second)) }
	g.follow("disk-failed/replace")
	return earlyValues
}

// withFullDisk is like withOrders, and then fills the disk of node 1.
func (g *guide) withFullDisk() *fillableDisk {
	disk := g.nodes[1].mountFillable()
	g.nodes[1].set("log.dirs=" + disk.path + "/data")
	g.withOrders(1)
	disk.fill(1 << 20)
	return disk
}

func fullDisk(g *guide) []string {
	g.byHand["enlarge the disk"] = g.withFullDisk().removeFiller
	g.follow("disk-full/enlarge")
	return earlyValues
}

func corruptOnlyReplica(g *guide) []string {
	n := g.withOrders(1)
	n.stop()
	n.runInDataDir("truncate -s 0 orders-0/*.log")
	n.start()
	g.follow("records-lost/accept")
	g.produce("orders", "after")
	if got := n.mustCLI("consume", "orders", "--from", "2"); got != "after\n" {
		g.t.Errorf("the records after the lost offsets are %q", got)
	}
	return nil
}

func missingPartition(g *guide) []string {
	n := g.withOrders(1)
	n.mustCLI("topic", "alter", "orders", "-p", "2")
	n.mustCLI("topic", "offsets", "orders")
	n.stop()
	n.runInDataDir("rm -r orders-1")
	n.start()
	g.follow("records-lost/recreate")
	g.expectRecovered()
	if got := n.mustCLI("consume", "orders"); !slices.Equal(strings.Fields(got), earlyValues) {
		g.t.Errorf("the topic has the records %q", got)
	}
	return nil
}

// crashWithJournal kills the node while the record "last" is only in its journal.
// It turns write-behind off, with which the node would replay the journal's link without asking.
func (g *guide) crashWithJournal() *node {
	g.launch("log.write.behind.enable=false")
	n := g.nodes[1]
	n.mustCLI("topic", "create", "orders", "-p", "8")
	writeThroughJournal(g.cluster, "last")
	n.kill()
	n.runInDataDir("if grep -q last orders-0/*.log; then truncate -s -10 orders-0/*.log; fi")
	return n
}

func removedJournal(g *guide) []string {
	n := g.crashWithJournal()
	n.runInDataDir("rm -r ./*-delete")
	g.startInVain(n)
	g.follow("1:journal-removed/restore")
	g.expectLast("orders", "last")
	return nil
}

func corruptJournal(g *guide) []string {
	n := g.withOrders(1)
	n.stop()
	g.launch("log.write.behind.enable=true")
	_, err := n.KillWithUnwrittenTail(g.t.Context(), n.Data)
	g.check(err)
	n.runInDataDir(": > odradek-journal")
	g.follow("unreachable/examine", "1:journal-kept/start", "journal-kept/accept")
	return earlyValues
}

func movedPartition(g *guide) []string {
	g.nodes[1].set("log.write.behind.enable=true")
	n, former := g.withSecondDisk(1)
	g.createTopic(testcluster.TailTopic, 1)
	n.mustCLI("broker", "move", "1", testcluster.TailTopic+"-0", "--to", former)
	tail, err := n.KillWithUnwrittenTail(g.t.Context(), former)
	g.check(err)
	for _, name := range []string{"/orders-0", "/" + testcluster.TailTopic + "-0"} {
		g.check(os.Rename(former+name, n.Data+name))
	}
	g.configure("log.dirs=" + n.Data)
	g.startInVain(n)
	g.values = []string{"FORMER-DIR", strconv.Quote(former)}
	g.follow("1:journal-absent/replay")
	g.electIfOffline()
	g.expectValues(testcluster.TailTopic, tail...)
	return earlyValues
}

func lostClusterWithFileBackup(g *guide) []string {
	n := g.withOrders(1)
	old := n.backup(n.Data)
	g.produce("orders", lateValues...)
	g.destroy(1)
	g.byHand["restore it"] = func() { n.restore(old) }
	g.follow("unreachable/examine", "1:node-empty/file-backup")
	return earlyValues
}

// withLostSource mirrors orders from another cluster, and kills that cluster.
func (g *guide) withLostSource() {
	source := newGuide(g.t, oneNode)
	source.nodes[1].Flags = nil // it needs its own cluster ID
	address := source.withOrders(1).Clients
	g.check(os.WriteFile(filepath.Join(g.dir, "east.properties"), []byte("bootstrap.servers="+address), 0o600))
	g.launch("mirror.sources.dir=" + g.dir)
	g.nodes[1].mustCLI("mirror", "create", "east", "--topic", "orders")
	g.nodes[1].mustCLI("mirror", "status", "east", "--wait")
	source.kill(1)
}

func lostSite(g *guide) []string {
	g.withLostSource()
	g.follow("mirror-failing/failover")
	return earlyValues
}
