package safety

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/internal/testcluster"
)

const forked = "this controller started with outdated metadata"

// grow adds state that the copies taken before it lack: a topic, and records.
func (c *cluster) grow(replicas ...int32) {
	c.t.Helper()
	c.createTopic("later", replicas...)
	c.produce("later", "z")
	c.produce("orders", late...)
}

// When the only controller starts from older state, it stops with instructions and the brokers keep
// running. With its right directory the cluster continues without loss.
func TestOnlyControllerRestored(t *testing.T) {
	t.Parallel()
	for _, r := range []restoreCase{{source: "backup"}, {source: "snapshot", first: true}, {source: "wiped"},
		{source: "wiped", first: true}} {
		t.Run(fmt.Sprintf("%s,first=%t", r.source, r.first), func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1, 2}})
			controller := c.nodes[100]
			c.createTopic("orders", 1, 2)
			c.produce("orders", early...)
			older := r.older(controller, "")
			if c.grow(1, 2); r.first {
				c.stop(1, 2)
			}
			controller.kill()
			right := controller.copyDir(controller.Data)
			controller.restore(older)
			if controller.start(); r.first {
				controller.awaitReady()
				c.start(1, 2)
			}
			controller.awaitExit(forked)
			controller.start() // as systemd would
			controller.awaitExit(forked)
			c.expectIntact(1, 2)

			controller.restore(right)
			controller.start()
			c.awaitReady(c.ids()...)
			c.expect("orders", whole...)
			c.expect("later", "z")
		})
	}
}

// The operator continues with the backup of the only controller. The brokers give up their newer
// metadata only on request, and keep the records of the topics that the backup knows.
func TestContinueWithOlderMetadata(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1, 2}})
	controller := c.nodes[100]
	c.createTopic("orders", 1, 2)
	c.produce("orders", early...)
	older := controller.backup(controller.Data)
	for _, id := range []int{1, 2, 1, 2} { // the logs get leader epochs that the backup does not know
		c.stop(id)
		c.start(id)
		c.awaitReady(id)
	}
	c.grow(1, 2)
	controller.stop()
	controller.restore(older)
	controller.startOnceWith("--accept-data-loss")
	for _, id := range []int{1, 2} {
		n := c.nodes[id]
		n.awaitLog("level=ERROR msg=metadata-conflict")
		if c.expectIntact(id); n.Ready(t.Context()) {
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
	c.expect("orders", append(slices.Clone(whole), "x")...)
	c.expectIntact(c.ids()...)
	if kept, _ := filepath.Glob(filepath.Join(c.nodes[1].Data, "later-0.*-stray")); len(kept) != 1 {
		t.Errorf("the partition of the topic that the backup lacks is kept as %q", kept)
	}
}

// Two of three combined nodes are restored or wiped. They never make the third one exit or truncate,
// and the documented procedure recovers all records from it.
func TestMajorityRestored(t *testing.T) {
	t.Parallel()
	cases := []restoreCase{{source: "backup", first: true}, {source: "wiped"}}
	if *allRestores {
		cases = append(cases, restoreCase{source: "backup"}, restoreCase{source: "wiped", first: true},
			restoreCase{source: "backup", first: true, crash: true}, restoreCase{source: "backup", crash: true},
			restoreCase{source: "wiped", first: true, crash: true}, restoreCase{source: "snapshot", first: true},
			restoreCase{source: "snapshot"})
	}
	for _, r := range cases {
		t.Run(fmt.Sprintf("%s,first=%t,crash=%t", r.source, r.first, r.crash), func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, layout{controllers: three, brokers: three,
				settings: []string{"min.insync.replicas=2"}})
			c.createTopic("orders", 1, 2, 3)
			c.produce("orders", early...)
			copies := r.olderPair(c)
			c.nodes[3].awaitISR("orders", 1, 2, 3)
			c.grow(1, 2, 3)
			c.kill(1, 2)
			if r.first && r.crash {
				c.kill(3)
			} else if r.first {
				c.stop(3)
			}
			c.nodes[1].restore(copies[0])
			c.nodes[2].restore(copies[1])
			if c.start(1, 2); r.first {
				c.each([]int{1, 2}, (*node).awaitServing)
				c.start(3)
			}
			c.recoverMajority(1, 2)
			c.expect("orders", whole...)
			c.expect("later", "z")
			c.expectIntact(3)
		})
	}
}

// olderPair returns the states of nodes 1 and 2 at one point in time.
func (r restoreCase) olderPair(c *cluster) []copyOf {
	if r.source != "backup" {
		return []copyOf{r.older(c.nodes[1], ""), r.older(c.nodes[2], "")}
	}
	c.stop(1, 2)
	copies := []copyOf{c.nodes[1].copyDir(c.nodes[1].Data), c.nodes[2].copyDir(c.nodes[2].Data)}
	c.start(1, 2)
	c.awaitReady(three...)
	return copies
}

// recoverMajority waits until all replicas are in sync. If a node logs that it needs the operator, it
// follows the documented procedure.
func (c *cluster) recoverMajority(stale ...int) {
	c.t.Helper()
	discarded := false
	eventually(c.t, "all replicas are in sync", func() bool {
		logs := c.nodes[1].log() + c.nodes[2].log() + c.nodes[3].log()
		if !discarded && (strings.Contains(logs, forked) || strings.Contains(logs, "msg=metadata-conflict") ||
			strings.Contains(logs, "msg=voter-behind")) {
			c.kill(stale...)
			c.each(stale, func(n *node) { n.startOnceWith("--discard-metadata", "--accept-data-loss") })
			discarded = true
		}
		if c.expectIntact(3); c.allReport("orders") || c.allReport("later") {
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

// A restored or wiped voter does not help a lagging one to become leader while the voter with the
// newest metadata is down.
func TestStaleVoterAbstains(t *testing.T) {
	t.Parallel()
	for _, r := range []struct {
		source  string
		dynamic bool
	}{{"backup", true}, {"wiped", false}} {
		t.Run(r.source, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, layout{controllers: three, brokers: []int{4}, dynamic: r.dynamic})
			c.nodes[4].mustCLI("cluster", "health", "--wait")
			older := restoreCase{source: r.source}.older(c.nodes[1], "")
			c.createTopic("orders", 4) // behind the registration of controller 1 in the log
			c.nodes[2].awaitLog("topic=orders")
			c.stop(2)
			c.createTopic("later", 4)
			c.produce("later", "z")
			c.kill(3, 1)
			c.nodes[1].restore(older)
			c.start(1, 2)
			c.nodes[1].awaitLog("msg=voter-behind")
			c.start(3)
			c.awaitReady(c.ids()...)
			c.expect("later", "z")
			c.expectIntact(c.ids()...)
		})
	}
}

// A wiped node that still has its first-boot flag never serves a second cluster beside the first.
func TestWipedNodeKeepsStandalone(t *testing.T) {
	t.Parallel()
	for _, order := range []string{"last", "first", "first and restarted"} {
		t.Run(order, func(t *testing.T) {
			t.Parallel()
			first := order != "last"
			c := newCluster(t, layout{controllers: three, brokers: three, dynamic: true,
				settings: []string{"min.insync.replicas=2"}})
			wiped := c.nodes[1]
			wiped.Flags = []string{"--cluster-id", testcluster.ClusterID, "--standalone"}
			c.start(three...)
			c.awaitReady(three...)
			c.createTopic("orders", 2, 3, 1)
			c.produce("orders", whole...)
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
				wiped.awaitExit(forked)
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
			c.expect("orders", whole...)
			c.expectIntact(2, 3)
		})
	}
}

// A single node whose metadata directory alone is restored stops with instructions.
func TestMetadataDirectoryAloneRestored(t *testing.T) {
	t.Parallel()
	c := newCluster(t, layout{controllers: []int{1}, brokers: []int{1}})
	n, second := c.nodes[1], filepath.Join(t.TempDir(), "second")
	n.set("log.dirs=" + n.Data + "," + second)
	n.start()
	n.awaitReady()
	c.createTopic("orders", 1)
	c.produce("orders", early...)
	n.mustCLI("broker", "move", "1", "orders-0", "--to", second)
	older := n.backup(n.Data)
	for range 2 {
		n.stop()
		n.start()
		n.awaitReady()
	}
	c.produce("orders", late...)
	n.stop()
	n.restore(older)
	n.start()
	n.awaitExit("the metadata log is older than this node's log directories")
	n.startOnceWith("--accept-data-loss")
	c.produce("orders", "x")
	n.stop()
	n.start()
	c.expect("orders", append(slices.Clone(whole), "x")...)
}

// A node that starts on its own directory with another role never begins a second cluster, and returns
// without loss when it gets its role back.
func TestChangedRole(t *testing.T) {
	t.Parallel()
	for _, dynamic := range []bool{false, true} {
		t.Run(fmt.Sprint("dynamic=", dynamic), func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, layout{controllers: []int{1}, brokers: []int{1, 2}, dynamic: dynamic})
			c.createTopic("orders", 2, 1)
			c.produce("orders", early...)
			broker := c.nodes[2]
			settings := broker.Settings

			broker.stop() // a broker gets the defaults of a single-node cluster
			broker.Settings = []string{"node.id=2"}
			broker.start()
			c.produce("orders", late...)
			c.createTopic("later", 1)
			eventually(t, "the broker exits or follows the cluster", func() bool {
				_, follows := broker.partition("later")
				return follows || !broker.Running()
			})
			broker.kill()
			broker.Settings = settings
			broker.start()
			broker.awaitISR("orders", 1, 2)

			c.stop(1) // a combined node runs as controller only
			c.nodes[1].setRoles(false, true)
			c.start(1)
			c.produce("orders", "x")
			c.stop(1)
			c.nodes[1].setRoles(true, true)
			c.start(1)
			broker.awaitISR("orders", 1, 2)
			c.expect("orders", append(slices.Clone(whole), "x")...)
			c.expectIntact(1)
		})
	}
}
