//go:build linux

package safety

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// withStore starts the cluster with tiered storage and backup. The topic orders has six records, and the first four
// are only in the store.
func (g *guide) withStore(settings ...string) *storeScenario {
	r := &storeScenario{cluster: g.cluster, original: g.cluster, storeDir: filepath.Join(g.dir, "store")}
	r.url = "file://" + r.storeDir
	g.launch(slices.Concat(storeLayout.settings, []string{"tier.url=" + r.url}, settings)...)
	g.nodes[1].mustCLI("topic", "create", "orders", "-c", "remote.storage.enable=true", "-c", "local.retention.bytes=1")
	r.produceAndAwaitTiering("orders", "early", 6)
	g.nodes[1].mustCLI("backup", "create")
	return r
}

func (g *guide) relaunch(settings ...string) {
	g.stop(1)
	g.launch(settings...)
}

// removeObjectWith deletes the segment objects that contain a record.
func (g *guide) removeObjectWith(r *storeScenario, value string) {
	for path, data := range filesBelow(".segment", r.storeDir) {
		if strings.Contains(string(data), value) {
			g.check(os.Remove(path))
		}
	}
}

func deletedTopic(g *guide) []string {
	r, n := g.withStore(), g.nodes[1]
	n.mustCLI("topic", "delete", "orders")
	n.mustCLI("backup", "create")
	g.diagnoses[0] += " --topic orders"
	state := func() string { return n.mustCLI("export") }
	before, points := state(), filesBelow("/point", r.storeDir)
	if g.diagnose(0); state() != before || !maps.EqualFunc(points, filesBelow("/point", r.storeDir), slices.Equal) {
		g.t.Error("the diagnosis has changed the cluster or its restore points")
	}
	g.follow("topic-deleted/restore")
	return r.orders
}

func recreatedTopic(g *guide) []string {
	r, n := g.withStore(), g.nodes[1]
	n.mustCLI("topic", "delete", "orders")
	g.createTopic("orders", 1)
	n.mustCLI("backup", "create")
	g.diagnoses[0] += " --topic orders"
	g.follow("topic-recreated/earlier")
	g.expectValues("orders-restored", r.orders...)
	n.mustCLI("topic", "delete", "orders")
	g.follow("topic-deleted/earlier")
	return r.orders
}

func (g *guide) restoreLostCluster() {
	g.follow("unreachable/examine", "1:cluster-lost/new-cluster", "cluster-empty/restore")
	g.diagnoses[0] = "odradek cluster diagnose --bootstrap " + g.nodes[1].Clients
}

func lostCluster(g *guide) []string {
	r := g.withStore()
	g.destroy(1)
	g.restoreLostCluster()
	return r.orders
}

func damagedBackup(g *guide) []string {
	r := g.withStore()
	g.destroy(1)
	g.removeObjectWith(r, r.orders[0])
	g.restoreLostCluster()
	return r.orders[2:]
}

// restoreOlderDisk returns the node to a state that lacks the newest uploads.
func (g *guide) restoreOlderDisk(r *storeScenario) {
	n := g.nodes[1]
	old := n.backup(n.Data)
	r.produceAndAwaitTiering("orders", "late", 6)
	n.stop()
	n.restore(old)
	n.start()
}

func storeAfterRestore(g *guide) []string {
	r := g.withStore()
	g.restoreOlderDisk(r)
	g.follow("store-conflict/restored")
	return r.orders[:10] // the active segment was not uploaded
}

// clonedCluster lets a clone upload records while the original is stopped, which equals a restore of the original.
func clonedCluster(g *guide) []string {
	r := g.withStore("backup.interval.ms=500", "backup.retention.ms=1000")
	g.restoreOlderDisk(r)
	g.follow("store-conflict/clone")
	g.follow("objects-kept/delete")
	for path, data := range filesBelow(".segment", r.storeDir) {
		if strings.Contains(string(data), "orders-late") {
			g.t.Errorf("%s still has records of the clone", path)
		}
	}
	return r.orders[:6]
}

func newStore(g *guide) []string {
	r := g.withStore()
	g.check(os.Mkdir(r.storeDir+"-new", 0o700))
	g.relaunch("tier.url=" + r.url + "-new")
	g.follow("store-ownerless/empty", "objects-lost/accept")
	g.repairBackup()
	return r.orders[4:]
}

// repairBackup replaces the restore point that was damaged before the operator accepted a loss, if there is one.
func (g *guide) repairBackup() {
	g.await(0, "an intact backup", func(report string, ok bool) bool {
		for _, s := range stepsOf(report, "backup-damaged/verify") {
			g.perform(s)
		}
		return ok
	})
}

func lostObject(g *guide) []string {
	r := g.withStore()
	g.removeObjectWith(r, r.orders[0])
	r.fetchEachOffset()
	g.follow("objects-lost/verify", "objects-lost/accept")
	g.repairBackup()
	return r.orders[2:]
}

func heldPoint(g *guide) []string {
	r := g.withStore()
	r.produceAndAwaitTiering("orders", "late", 2)
	g.nodes[1].mustCLI("backup", "create")
	g.removeObjectWith(r, r.orders[4])
	g.relaunch("backup.interval.ms=500", "backup.retention.ms=1000")
	g.follow("point-held/verify", "point-held/restore")
	for line := range strings.Lines(g.nodes[1].mustCLI("topic", "list")) {
		if name, _, _ := strings.Cut(line, "\t"); name != "orders" {
			g.expectValues(name, r.orders[:6]...)
		}
	}
	g.follow("point-held/release", "objects-lost/accept")
	return r.orders[6:]
}

func lostKey(g *guide) []string {
	file := filepath.Join(g.dir, "keys")
	setKey := func(letter string) { g.check(os.WriteFile(file, []byte(strings.Repeat(letter, 43)+"=\n"), 0o600)) }
	setKey("E")
	r := g.withStore("tier.encryption.key.file=" + file)
	setKey("I")
	g.relaunch("backup.interval.ms=500", "backup.retention.ms=1000")
	g.follow("key-missing/new-key", "point-lacks-key/release", "objects-lost/accept")
	return r.orders[4:]
}

func corruptCompactedTopic(g *guide) []string {
	g.launch()
	n, url := g.nodes[1], "file://"+g.dir+"/store"
	g.createTopic("orders", 1)
	g.produce("orders", "first", "second", "third")
	n.mustCLI("topic", "alter", "orders", "-c", "cleanup.policy=compact", "-c", "min.compaction.lag.ms=86400000")
	n.stop()
	g.corrupt(n, "orders-0", "second")
	g.launch(append(slices.Clone(storeLayout.settings), "tier.url="+url, "backup.interval.ms=500")...)
	g.follow("objects-lost/accept", "records-lost/accept")
	n.mustCLI("backup", "create")
	n.mustCLI("restore", "--from", url, "--topic", "orders=copy")
	g.expectValues("copy", "first", "third")
	return nil
}
