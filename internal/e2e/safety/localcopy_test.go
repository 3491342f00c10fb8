package safety

import (
	"bytes"
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/testkit/need"
)

// TestLocalRetentionReplacesACorruptObject corrupts a record in an object, but not the object's footer.
func TestLocalRetentionReplacesACorruptObject(t *testing.T) {
	t.Parallel()
	r, store := startTwoUploadedReplicas(t)
	corruptRecord(t, store, "only copy 0")
	r.nodes[1].mustCLI("topic", "alter", "orders", "-c", "local.retention.bytes=1")
	r.awaitLocalDeletion(r.nodes[1])
	r.expectRepairedStore(store)
}

// TestFollowerReplacesACorruptObject does the same after the leader has deleted its copy.
func TestFollowerReplacesACorruptObject(t *testing.T) {
	need.Long(t)
	t.Parallel()
	r, store := startTwoUploadedReplicas(t)
	r.leaveOnlyCopyOnFollower(store)
	r.nodes[2].start()
	r.awaitLocalDeletion(r.nodes[2])
	r.expectRepairedStore(store)
}

// TestCorruptReplicaKeepsTheLastCopy also removes a segment of that follower. It has a transaction, which cannot be
// repaired in place, so the whole replica is copied again.
func TestCorruptReplicaKeepsTheLastCopy(t *testing.T) {
	need.Long(t)
	t.Parallel()
	r, store := startTwoUploadedReplicas(t)
	client := r.client(kgo.TransactionalID("t"), kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), hangTimeout)
	defer cancel()
	const value = "in a transaction"
	if err := errors.Join(client.BeginTransaction(),
		client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte(value)}).FirstErr(),
		client.EndTransaction(ctx, kgo.TryCommit)); err != nil {
		t.Fatal(err)
	}
	later := slices.Repeat([]string{strings.Repeat("later", 360)}, 4)
	r.produce("orders", later...)
	r.orders = slices.Concat(r.orders, []string{value}, later)
	r.leaveOnlyCopyOnFollower(store)
	r.nodes[1].mustCLI("topic", "alter", "orders", "-c", "local.retention.bytes=-2")
	if err := os.Remove(pathWith(r.nodes[2].Data, ".log", value)); err != nil {
		t.Fatal(err)
	}
	r.nodes[2].start()
	r.nodes[2].awaitLog("msg=damaged-copied")
	r.nodes[1].awaitISR("orders", 1, 2)
	r.expectRepairedStore(store)
}

func startTwoUploadedReplicas(t *testing.T) (r *storeScenario, store string) {
	r, store = startTwoReplicas(t)
	r.produceOnlyCopies()
	r.nodes[1].awaitISR("orders", 1, 2)
	eventually(t, "the records are uploaded", func() bool { return pathWith(store, ".segment", "only copy 7") != "" })
	return r, store
}

// leaveOnlyCopyOnFollower stops the follower, and destroys all other copies of the first record.
func (r *storeScenario) leaveOnlyCopyOnFollower(store string) {
	r.nodes[2].stop()
	r.nodes[1].mustCLI("topic", "alter", "orders", "-c", "local.retention.bytes=1")
	eventually(r.t, "the leader has deleted its copy", func() bool {
		return pathWith(r.nodes[1].Data, ".log", "only copy 7") == ""
	})
	corruptRecord(r.t, store, "only copy 0")
}

func corruptRecord(t *testing.T, store, value string) {
	for path, data := range filesBelow(".segment", store) {
		if at := bytes.Index(data, []byte(value)); at >= 0 {
			copy(data[at:], strings.ToUpper(value))
			if err := os.WriteFile(path, data, 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func (r *storeScenario) awaitLocalDeletion(n *node) {
	eventually(r.t, "the segment is deleted", func() bool { return pathWith(n.Data, ".log", "only copy 0") == "" })
}
