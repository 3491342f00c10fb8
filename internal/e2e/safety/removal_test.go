package safety

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

// TestRemovedReplicaUploadsTheLastCopy moves the only replica of a partition whose objects the store has lost.
func TestRemovedReplicaUploadsTheLastCopy(t *testing.T) {
	t.Parallel()
	r, store := startTwoReplicas(t)
	r.moveOrdersTo(1)
	r.produceOnlyCopies()
	eventually(t, "the records are uploaded", func() bool { return pathWith(store, ".segment", "only copy 7") != "" })
	removeObjectsWith(t, store, "only copy 0")
	r.moveOrdersTo(2)
	r.awaitRepairBy(r.nodes[1], store)
}

// TestReplicaRemovedWhileDownUploadsTheLastCopy reassigns the replica of a dead broker, as self-healing does. It
// returns while the store is unreachable, and is then killed and stopped before it can check the store.
func TestReplicaRemovedWhileDownUploadsTheLastCopy(t *testing.T) {
	t.Parallel()
	r, store, removed := removeReplicaWhileDown(t)
	if err := os.WriteFile(pathWith(store, ".segment", "only copy 4"), []byte("corrupt"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(store, store+".away"); err != nil {
		t.Fatal(err)
	}
	for _, end := range []func(){removed.kill, removed.stop} {
		removed.start()
		removed.awaitReady()
		end()
	}
	// Without its high watermark, a log that extends beyond the stored records could upload nothing.
	removed.runInDataDir("grep -q '^orders 0 ' replication-offset-checkpoint")
	if err := os.Rename(store+".away", store); err != nil {
		t.Fatal(err)
	}
	removed.start()
	r.awaitRepairBy(removed, store)
}

// TestRemovedReplicaKeepsWhatItCannotUpload also assigns the partition back, next to the kept directory.
func TestRemovedReplicaKeepsWhatItCannotUpload(t *testing.T) {
	need.Long(t)
	t.Parallel()
	r, store, removed := removeReplicaWhileDown(t)
	if err := os.Remove(pathWith(store, "/owner", "")); err != nil { // this blocks all uploads
		t.Fatal(err)
	}
	removed.start()
	removed.awaitLog("msg=records-rescued")
	r.moveOrdersTo(2)
	if path := pathWith(removed.Data, ".log", "only copy 0"); !strings.Contains(path, "-stray") {
		t.Errorf("the first record is in %q", path)
	}
}

// removeReplicaWhileDown returns a killed broker that has the last copy of a record, and no longer has the partition.
func removeReplicaWhileDown(t *testing.T) (r *storeScenario, store string, removed *node) {
	r, store = startTwoReplicas(t)
	r.produceOnlyCopies()
	r.nodes[1].awaitISR("orders", 1, 2)
	r.nodes[2].kill()
	r.nodes[1].awaitISR("orders", 1)
	r.nodes[1].mustCLI("topic", "alter", "orders", "-c", "local.retention.bytes=1")
	r.produceAndAwaitTiering("orders", "late", 6)
	r.moveOrdersTo(1)
	removeObjectsWith(t, store, "only copy 0")
	return r, store, r.nodes[2]
}

func (r *storeScenario) moveOrdersTo(broker int32) {
	path := filepath.Join(r.t.TempDir(), "plan.json")
	plan := fmt.Appendf(nil, `{"partitions":[{"topic":"orders","partition":0,"replicas":[%d]}]}`, broker)
	if err := os.WriteFile(path, plan, 0o644); err != nil {
		r.t.Fatal(err)
	}
	eventually(r.t, "the partition has moved", func() bool {
		code, _ := r.nodes[1].cli("cluster", "balance", "--apply", path, "--throttle", "off")
		return code == 0
	})
}

// awaitRepairBy waits until a broker has deleted its removed replica, and verifies that no record is lost.
func (r *storeScenario) awaitRepairBy(removed *node, store string) {
	eventually(r.t, "the removed replica is deleted", func() bool {
		dirs, _ := filepath.Glob(filepath.Join(removed.Data, "orders-0*"))
		return len(dirs) == 0
	})
	r.expectRepairedStore(store)
}

func (r *storeScenario) expectRepairedStore(store string) {
	eventually(r.t, "the store has the first record", func() bool {
		return pathWith(store, ".segment", "only copy 0") != ""
	})
	eventually(r.t, "the manifest lists the new object", func() bool {
		code, _ := r.nodes[1].cli("tier", "verify", "orders", "--read-data")
		return code == 0
	})
	r.expectValues("orders", r.orders...)
}

// pathWith returns a file below dir that contains text, or "".
func pathWith(dir, suffix, text string) string {
	for path, data := range filesBelow(suffix, dir) {
		if bytes.Contains(data, []byte(text)) {
			return path
		}
	}
	return ""
}
