package safety

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/testkit/need"
)

// TestPausedFollowerKeepsTheLastCopy restores metadata in which a tiered topic is not tiered yet, after the store has
// lost the topic's objects. Only a follower still has the records, and the claim must recover them from it.
func TestPausedFollowerKeepsTheLastCopy(t *testing.T) {
	need.Long(t)
	t.Parallel()
	r, store := startTwoReplicas(t)
	brokers := r.brokers
	controller, leader, follower := r.nodes[100], r.nodes[1], r.nodes[2]
	tier := func(topic string) {
		leader.mustCLI("topic", "alter", topic, "-c", "remote.storage.enable=true", "-c", "local.retention.bytes=1")
	}
	r.createTopic("other", 1)
	tier("other")
	r.produceAndAwaitTiering("other", "early", 6)
	oldCopy := controller.backup(controller.Data)

	r.produceOnlyCopies()
	r.createTopic("newer", 1)
	eventually(t, "the follower has metadata that the backup lacks", func() bool {
		_, ok := follower.partition("newer")
		return ok
	})
	follower.stop()
	tier("orders")
	r.produceAndAwaitTiering("orders", "none", 0)
	removeObjectsWith(t, store, "only copy")

	controller.stop()
	controller.restore(oldCopy)
	controller.startOnceWith("--accept-data-loss")
	follower.start()
	r.each(brokers, func(n *node) { n.awaitLog("msg=metadata-conflict") })
	r.stop(brokers...)
	r.each(brokers, func(n *node) { n.startOnceWith("--discard-metadata") })
	r.awaitReady(brokers...)
	eventually(t, "the topic has a leader", func() bool {
		leader.cli("cluster", "elect", "--accept-data-loss")
		p, ok := leader.partition("orders")
		return ok && p.Leader >= 0
	})
	leader.awaitISR("orders", 1, 2)
	r.orders = append(r.orders, "after the restore") // the follower has then seen the leader's log start
	r.produce("orders", "after the restore")
	tier("orders")
	leader.cli("tier", "claim") // reports the missing objects, unless the follower has repaired them already
	eventually(t, "the follower has repaired the store", func() bool {
		code, _ := leader.cli("tier", "verify", "orders")
		return code == 0
	})
	r.expectValues("orders", r.orders...)

	// A deliberate deletion reaches the follower during the pause.
	leader.mustCLI("topic", "delete-records", "orders", "--before", "8", "--yes")
	eventually(t, "the follower has deleted the records", func() bool {
		for path, data := range filesBelow(".log", follower.Data) {
			if strings.Contains(path, "orders-0") && bytes.Contains(data, []byte("only copy 0")) {
				return false
			}
		}
		return true
	})
}

// TestLaggingFollowerKeepsTheLastCopy stops a follower until its leader has deleted more records than it has. The store
// then loses the objects of the follower's records, which it must upload before it discards its log.
func TestLaggingFollowerKeepsTheLastCopy(t *testing.T) {
	need.Long(t)
	t.Parallel()
	r, store := startTwoReplicas(t)
	leader, follower := r.nodes[1], r.nodes[2]
	r.produceOnlyCopies()
	follower.kill() // its checkpoint does not yet show that the records are committed
	leader.mustCLI("topic", "alter", "orders", "-c", "local.retention.bytes=1")
	r.produceAndAwaitTiering("orders", "late", 6)
	removeObjectsWith(t, store, "only copy 0", "only copy 3")
	follower.start()
	leader.awaitISR("orders", 1, 2)
	leader.mustCLI("tier", "verify", "orders")
	r.expectValues("orders", r.orders...)
}

// TestLaggingFollowerRescuesAnOpenTransaction stops a follower before it has the marker of a transaction. It must not
// upload records whose outcome it does not know, so it keeps their files.
func TestLaggingFollowerRescuesAnOpenTransaction(t *testing.T) {
	need.Long(t)
	t.Parallel()
	r, store := startTwoReplicas(t)
	leader, follower := r.nodes[1], r.nodes[2]
	r.produceOnlyCopies()
	client := r.client(kgo.TransactionalID("t"), kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), hangTimeout)
	defer cancel()
	_, _, err := client.ProducerID(ctx)
	if err == nil {
		err = client.BeginTransaction()
	}
	if err == nil {
		err = client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("in a transaction")}).FirstErr()
	}
	if follower.stop(); err == nil {
		err = client.EndTransaction(ctx, kgo.TryCommit)
	}
	if err != nil {
		t.Fatal(err)
	}
	leader.mustCLI("topic", "alter", "orders", "-c", "local.retention.bytes=1")
	r.produceAndAwaitTiering("orders", "late", 6)
	removeObjectsWith(t, store, "in a transaction")
	follower.start()
	follower.awaitLog("msg=records-rescued")
	leader.awaitISR("orders", 1, 2)
	var dumped string
	for path := range filesBelow(".rescued", follower.Data) {
		out, err := exec.Command(binary, "dump", "--records", path).CombinedOutput()
		if dumped += string(out); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	if !strings.Contains(dumped, "in a transaction") {
		t.Errorf("the rescued files have: %s", dumped)
	}
}

// TestLaggingFollowerRejoinsDespiteDamage removes objects that the follower's own records are not in.
func TestLaggingFollowerRejoinsDespiteDamage(t *testing.T) {
	need.Long(t)
	t.Parallel()
	for _, suffix := range []string{".manifest", "/owner"} {
		t.Run(suffix[1:], func(t *testing.T) {
			t.Parallel()
			r, store := startTwoReplicas(t)
			r.produceOnlyCopies()
			r.nodes[2].stop()
			r.nodes[1].mustCLI("topic", "alter", "orders", "-c", "local.retention.bytes=1")
			r.produceAndAwaitTiering("orders", "late", 6)
			files := filesBelow(suffix, store)
			for path := range files {
				if err := os.WriteFile(path, []byte("damaged"), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if len(files) == 0 {
				t.Fatal("the store has no such object")
			}
			r.nodes[2].start()
			r.nodes[1].awaitISR("orders", 1, 2)
		})
	}
}

// TestDeleteRecordsDuringAPause checks idle partitions, whose log start a fetch session reports only when it changes.
func TestDeleteRecordsDuringAPause(t *testing.T) {
	need.Long(t)
	t.Parallel()
	r, _ := startTwoReplicas(t)
	leader := r.nodes[1]
	r.produceOnlyCopies()
	r.createTopic("plain", 1, 2)
	r.produce("plain", "a", "b")
	leader.mustCLI("config", "alter", "--brokers", "log.deletion.paused=true")
	r.awaitPause()
	leader.mustCLI("topic", "delete-records", "orders", "--before", "8", "--yes")
	deletePlain := []string{"topic", "delete-records", "plain", "--before", "1", "--yes"}
	if code, out := leader.cli(deletePlain...); code == 0 || !strings.Contains(out, "log.deletion.paused") {
		t.Errorf("exit code %d: %s", code, out)
	}
	leader.resumeDeletions()
	eventually(t, "DeleteRecords works again", func() bool {
		code, _ := leader.cli(deletePlain...)
		return code == 0
	})
	leader.stop()
	r.expectValues("plain", "b")
}

// TestFollowerAppliesTheLogStartAfterAPause lets a follower miss a deletion, and return during a pause.
func TestFollowerAppliesTheLogStartAfterAPause(t *testing.T) {
	need.Long(t)
	t.Parallel()
	r, _ := startTwoReplicas(t)
	leader, follower := r.nodes[1], r.nodes[2]
	r.produce("orders", "a", "b")
	follower.stop()
	leader.mustCLI("topic", "delete-records", "orders", "--before", "1", "--yes")
	leader.mustCLI("config", "alter", "--brokers", "log.deletion.paused=true")
	follower.start()
	r.awaitPause()
	leader.awaitISR("orders", 1, 2)
	leader.resumeDeletions()
	// The request waits until every replica has reported this log start.
	leader.mustCLI("topic", "delete-records", "orders", "--before", "1", "--yes")
	leader.stop()
	r.expectValues("orders", "b")
}

func startTwoReplicas(t *testing.T) (r *storeScenario, store string) {
	store = filepath.Join(t.TempDir(), "store")
	r = &storeScenario{cluster: startCluster(t, layout{controllers: []int{100}, brokers: []int{1, 2},
		settings: append(slices.Clone(storeLayout.settings), "tier.url=file://"+store, "backup.enable=false",
			"transaction.state.log.replication.factor=2", "transaction.state.log.min.isr=1",
			"transaction.state.log.num.partitions=1")})}
	r.original = r.cluster
	r.createTopic("orders", 1, 2)
	return r, store
}

// produceOnlyCopies enables tiering, and produces records that both replicas keep.
func (r *storeScenario) produceOnlyCopies() {
	r.nodes[1].mustCLI("topic", "alter", "orders", "-c", "remote.storage.enable=true")
	r.nodes[1].awaitTiered("orders")
	for i := range 9 {
		r.orders = append(r.orders, fmt.Sprintf("only copy %d %01800d", i, 0))
	}
	r.produce("orders", r.orders...)
}

func removeObjectsWith(t *testing.T, store string, values ...string) {
	removed := 0
	for path, data := range filesBelow(".segment", store) {
		if slices.ContainsFunc(values, func(v string) bool { return bytes.Contains(data, []byte(v)) }) &&
			os.Remove(path) == nil {
			removed++
		}
	}
	if removed == 0 {
		t.Fatalf("no object has one of %q", values)
	}
}
