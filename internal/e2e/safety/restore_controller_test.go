package safety

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/internal/testkit/testcluster"
)

const outdatedMetadataMessage = "this controller started with outdated metadata"

// addTopicAndRecords creates a topic and produces records, so that earlier copies of the nodes become outdated.
func (c *cluster) addTopicAndRecords(replicas ...int32) {
	c.t.Helper()
	c.createTopic("later", replicas...)
	c.produce("later", "z")
	c.produce("orders", lateValues...)
}

// TestOnlyControllerRestored starts the only controller from outdated data. The controller must exit with instructions
// while the brokers keep running. After its current data is restored, the cluster must continue without data loss.
func TestOnlyControllerRestored(t *testing.T) {
	t.Parallel()
	for _, r := range []restoreCase{{source: "backup"}, {source: "snapshot", startsFirst: true}, {source: "wiped"},
		{source: "wiped", startsFirst: true}} {
		t.Run(fmt.Sprintf("%s,first=%t", r.source, r.startsFirst), func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1, 2}})
			controller := c.nodes[100]
			c.createTopic("orders", 1, 2)
			c.produce("orders", earlyValues...)
			oldCopy := r.takeCopy(controller, "")
			if c.addTopicAndRecords(1, 2); r.startsFirst {
				c.stop(1, 2)
			}
			controller.kill()
			currentCopy := controller.copyDir(controller.Data)
			controller.restore(oldCopy)
			if controller.start(); r.startsFirst {
				controller.awaitReady()
				c.start(1, 2)
			}
			controller.awaitExit(outdatedMetadataMessage)
			controller.start() // as systemd would
			controller.awaitExit(outdatedMetadataMessage)
			c.expectNoExitOrTruncation(1, 2)

			controller.restore(currentCopy)
			controller.start()
			c.awaitReady(c.ids()...)
			c.expectValues("orders", allValues...)
			c.expectValues("later", "z")
		})
	}
}

// TestContinueWithOlderMetadata forces the only controller to continue from a backup. The brokers must discard their
// newer metadata only with --discard-metadata, and must keep the records of the topics that exist in the backup.
func TestContinueWithOlderMetadata(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1, 2}})
	controller := c.nodes[100]
	c.createTopic("orders", 1, 2)
	c.produce("orders", earlyValues...)
	oldCopy := controller.backup(controller.Data)
	for _, id := range []int{1, 2, 1, 2} { // create leader epochs that are newer than the backup
		c.stop(id)
		c.start(id)
		c.awaitReady(id)
	}
	c.addTopicAndRecords(1, 2)
	controller.stop()
	controller.restore(oldCopy)
	controller.startOnceWith("--accept-data-loss")
	for _, id := range []int{1, 2} {
		n := c.nodes[id]
		n.awaitLog("level=ERROR msg=metadata-conflict")
		if c.expectNoExitOrTruncation(id); n.Ready(t.Context()) {
			t.Fatalf("%s is ready although it does not follow the controller", n.Name)
		}
	}
	c.stop(1, 2)
	c.each([]int{1, 2}, func(n *node) { n.startOnceWith("--discard-metadata") })
	c.awaitReady(c.ids()...)
	c.produce("orders", "x")
	c.stop(1, 2)
	c.start(1, 2)
	c.nodes[1].awaitISR("orders", 1, 2)
	c.expectValues("orders", append(slices.Clone(allValues), "x")...)
	c.expectNoExitOrTruncation(c.ids()...)
	if kept, _ := filepath.Glob(filepath.Join(c.nodes[1].Data, "later-0.*-stray")); len(kept) != 1 {
		t.Errorf("the partition of the topic that the backup lacks is kept as %q", kept)
	}
}

// TestMajorityRestored restores or wipes two of three combined nodes. They must not cause the third node to exit or
// truncate its logs, and the documented procedure must recover all records from the third node.
func TestMajorityRestored(t *testing.T) {
	t.Parallel()
	cases := []restoreCase{{source: "backup", startsFirst: true}, {source: "wiped"}}
	if *allRestores {
		cases = append(cases, restoreCase{source: "backup"}, restoreCase{source: "wiped", startsFirst: true},
			restoreCase{source: "backup", startsFirst: true, crash: true}, restoreCase{source: "backup", crash: true},
			restoreCase{source: "wiped", startsFirst: true, crash: true},
			restoreCase{source: "snapshot", startsFirst: true},
			restoreCase{source: "snapshot"})
	}
	for _, r := range cases {
		t.Run(fmt.Sprintf("%s,first=%t,crash=%t", r.source, r.startsFirst, r.crash), func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, layout{controllers: threeNodes, brokers: threeNodes,
				settings: []string{"min.insync.replicas=2"}})
			c.createTopic("orders", 1, 2, 3)
			c.produce("orders", earlyValues...)
			copies := r.takeTwoCopies(c)
			c.nodes[3].awaitISR("orders", 1, 2, 3)
			c.addTopicAndRecords(1, 2, 3)
			c.kill(1, 2)
			if r.startsFirst && r.crash {
				c.kill(3)
			} else if r.startsFirst {
				c.stop(3)
			}
			c.nodes[1].restore(copies[0])
			c.nodes[2].restore(copies[1])
			if c.start(1, 2); r.startsFirst {
				if r.source == "wiped" { // they form no cluster of their own
					c.nodes[1].awaitLog("cannot-join")
				} else {
					c.each([]int{1, 2}, (*node).awaitServing)
				}
				c.start(3)
			}
			c.recoverMajority(1, 2)
			c.expectValues("orders", allValues...)
			c.expectValues("later", "z")
			c.expectNoExitOrTruncation(3)
		})
	}
}

// takeTwoCopies copies the data of nodes 1 and 2 at the same point in time.
func (r restoreCase) takeTwoCopies(c *cluster) []dirCopy {
	if r.source != "backup" {
		return []dirCopy{r.takeCopy(c.nodes[1], ""), r.takeCopy(c.nodes[2], "")}
	}
	c.stop(1, 2)
	copies := []dirCopy{c.nodes[1].copyDir(c.nodes[1].Data), c.nodes[2].copyDir(c.nodes[2].Data)}
	c.start(1, 2)
	c.awaitReady(threeNodes...)
	return copies
}

// recoverMajority waits until all replicas are in sync. If a node logs that it needs manual intervention,
// recoverMajority follows the documented recovery procedure.
func (c *cluster) recoverMajority(stale ...int) {
	c.t.Helper()
	discarded := false
	eventually(c.t, "all replicas are in sync", func() bool {
		logs := c.nodes[1].log() + c.nodes[2].log() + c.nodes[3].log()
		if !discarded &&
			(strings.Contains(logs, outdatedMetadataMessage) || strings.Contains(logs, "msg=metadata-conflict") ||
				strings.Contains(logs, "msg=voter-behind")) {
			c.kill(stale...)
			c.each(stale, func(n *node) { n.startOnceWith("--discard-metadata", "--accept-data-loss") })
			discarded = true
		}
		if c.expectNoExitOrTruncation(3); c.isOfflineOnAllBrokers("orders") || c.isOfflineOnAllBrokers("later") {
			c.nodes[3].cli("cluster", "elect", "--accept-data-loss")
		}
		for _, n := range c.nodes {
			orders, _ := n.partition("orders")
			if later, _ := n.partition("later"); len(orders.ISR) < 3 || len(later.ISR) < 3 {
				return false
			}
		}
		return true
	})
}

// TestStaleVoterAbstains checks that a restored or wiped voter does not vote for a lagging voter while the voter with
// the newest metadata is down.
func TestStaleVoterAbstains(t *testing.T) {
	t.Parallel()
	for _, r := range []struct {
		source  string
		dynamic bool
	}{{"backup", true}, {"wiped", false}} {
		t.Run(r.source, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, layout{controllers: threeNodes, brokers: []int{4}, dynamic: r.dynamic})
			c.nodes[4].mustCLI("cluster", "health", "--wait")
			oldCopy := restoreCase{source: r.source}.takeCopy(c.nodes[1], "")
			c.createTopic("orders", 4) // this follows controller 1's registration in the metadata log
			c.nodes[2].awaitLog("topic=orders")
			c.stop(2)
			c.createTopic("later", 4)
			c.produce("later", "z")
			c.kill(3, 1)
			c.nodes[1].restore(oldCopy)
			c.start(1, 2)
			c.nodes[1].awaitLog("msg=voter-behind")
			c.start(3)
			c.awaitReady(c.ids()...)
			c.expectValues("later", "z")
			c.expectNoExitOrTruncation(c.ids()...)
		})
	}
}

// TestWipedNodeKeepsStandalone checks that a wiped node that is still started with --standalone does not keep running
// as a second, separate cluster.
func TestWipedNodeKeepsStandalone(t *testing.T) {
	t.Parallel()
	for _, order := range []string{"last", "first", "first and restarted"} {
		t.Run(order, func(t *testing.T) {
			t.Parallel()
			first := order != "last"
			c := newCluster(t, layout{controllers: threeNodes, brokers: threeNodes, dynamic: true,
				settings: []string{"min.insync.replicas=2"}})
			wiped := c.nodes[1]
			wiped.Flags = []string{"--cluster-id", testcluster.ClusterID, "--standalone"}
			c.start(threeNodes...)
			c.awaitReady(threeNodes...)
			c.createTopic("orders", 2, 3, 1)
			c.produce("orders", allValues...)
			if wiped.kill(); first {
				c.kill(2, 3)
			}
			wiped.wipe()
			if wiped.start(); first {
				if wiped.awaitReady(); order == "first and restarted" {
					wiped.stop()
					wiped.start()
					wiped.awaitReady()
				}
				c.start(2, 3)
				wiped.awaitExit(outdatedMetadataMessage)
			} else {
				wiped.awaitISR("orders", 1, 2, 3)
				if status, text, _ := wiped.Get(t.Context(), "/readyz"); status != http.StatusServiceUnavailable {
					t.Errorf("/readyz of a node that cannot vote: %d %s", status, text)
				}
				c.nodes[2].awaitHealth("controller 1 cannot vote")
				c.nodes[2].mustCLI("quorum", "replace", "1")
				wiped.awaitReady()
			}
			c.brokers = []int{2, 3}
			c.expectValues("orders", allValues...)
			c.expectNoExitOrTruncation(2, 3)
		})
	}
}

// TestMetadataDirectoryAloneRestored restores only the metadata directory of a single-node cluster. The node must exit
// with instructions.
func TestMetadataDirectoryAloneRestored(t *testing.T) {
	t.Parallel()
	c := newCluster(t, layout{controllers: []int{1}, brokers: []int{1}})
	n, second := c.nodes[1], filepath.Join(t.TempDir(), "second")
	n.set("log.dirs=" + n.Data + "," + second)
	n.start()
	n.awaitReady()
	c.createTopic("orders", 1)
	c.produce("orders", earlyValues...)
	n.mustCLI("broker", "move", "1", "orders-0", "--to", second)
	oldCopy := n.backup(n.Data)
	for range 2 {
		n.stop()
		n.start()
		n.awaitReady()
	}
	c.produce("orders", lateValues...)
	n.stop()
	n.restore(oldCopy)
	n.start()
	n.awaitExit("the metadata log is older than this node's log directories")
	n.startOnceWith("--accept-data-loss")
	c.produce("orders", "x")
	n.stop()
	n.start()
	c.expectValues("orders", append(slices.Clone(allValues), "x")...)
}

// TestChangedRole starts a node on its existing data with different process.roles. The node must not start a second
// cluster, and must rejoin without data loss once its original roles are restored.
func TestChangedRole(t *testing.T) {
	t.Parallel()
	for _, dynamic := range []bool{false, true} {
		t.Run(fmt.Sprint("dynamic=", dynamic), func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, layout{controllers: []int{1}, brokers: []int{1, 2}, dynamic: dynamic})
			c.createTopic("orders", 2, 1)
			c.produce("orders", earlyValues...)
			broker := c.nodes[2]
			settings := broker.Settings

			broker.stop() // restart the broker with the defaults of a single-node cluster
			broker.Settings = []string{"node.id=2"}
			broker.start()
			c.produce("orders", lateValues...)
			c.createTopic("later", 1)
			eventually(t, "the broker exits or follows the cluster", func() bool {
				_, follows := broker.partition("later")
				return follows || !broker.Running()
			})
			broker.kill()
			broker.Settings = settings
			broker.start()
			broker.awaitISR("orders", 1, 2)

			c.stop(1) // restart the combined node as a controller only
			c.nodes[1].setRoles(false, true)
			c.start(1)
			c.produce("orders", "x")
			c.stop(1)
			c.nodes[1].setRoles(true, true)
			c.start(1)
			broker.awaitISR("orders", 1, 2)
			c.expectValues("orders", append(slices.Clone(allValues), "x")...)
			c.expectNoExitOrTruncation(1)
		})
	}
}
