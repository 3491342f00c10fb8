package safety

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// storeScenario is a cluster of three brokers with tiered storage and backup. A test injects one of storeEvents, and
// then runs operations that could delete objects from the object store.
type storeScenario struct {
	*cluster               // the cluster that runs the operations
	original      *cluster // the cluster whose records must survive; differs only if cluster is a clone
	url           string
	storeDir      string            // the directory that holds the real objects
	orders        []string          // the acknowledged records of the tiered topic
	restorePoints map[string][]byte // the contents of the restore point objects before the event, by path
}

var storeLayout = layout{controllers: []int{100}, brokers: threeNodes, settings: []string{
	"remote.log.storage.system.enable=true", "backup.enable=true", "backup.interval.ms=3600000",
	"tier.segment.bytes=4096", "remote.log.manager.task.interval.ms=500", "tier.request.timeout.ms=3000",
	"remote.log.manager.task.retry.backoff.max.ms=500", "offsets.topic.num.partitions=1"}}

func startStoreScenario(t *testing.T) *storeScenario {
	r := &storeScenario{storeDir: filepath.Join(t.TempDir(), "store")}
	r.url = "file://" + r.storeDir
	l := storeLayout
	l.settings = append(slices.Clone(l.settings), "tier.url="+r.url)
	r.cluster = startCluster(t, l)
	r.original = r.cluster
	for _, topic := range []string{"orders", "short", "scratch"} {
		r.nodes[1].mustCLI("topic", "create", topic, "-r", "3", "-c", "remote.storage.enable=true",
			"-c", "local.retention.bytes=1", "-c", "retention.ms=-1")
		r.produceAndAwaitTiering(topic, "early", 6)
	}
	r.nodes[1].mustCLI("backup", "create")
	return r
}

// produceAndAwaitTiering produces records that each fill half a segment. It waits until the closed segments have been
// uploaded and deleted locally.
func (r *storeScenario) produceAndAwaitTiering(topic, label string, count int) {
	r.t.Helper()
	var values []string
	for i := range count {
		values = append(values, fmt.Sprintf("%s-%s-%d %01800d", topic, label, i, 0))
	}
	if r.original.produce(topic, values...); topic == "orders" {
		r.orders = append(r.orders, values...)
	}
	eventually(r.t, topic+" is tiered", func() bool {
		var status []struct{ LocalStart, TierEnd, PendingBytes int64 }
		_, out := r.original.nodes[1].cli("tier", "status", topic, "-o", "json")
		_ = json.Unmarshal([]byte(out[max(strings.Index(out, "["), 0):]), &status) // on an error, status stays empty
		return len(status) == 1 && status[0].PendingBytes == 0 && status[0].TierEnd > 0 &&
			status[0].LocalStart >= status[0].TierEnd
	})
}

// addRecordsAndRestorePoints uploads more records and creates restore points, so that earlier copies of the nodes
// become outdated.
func (r *storeScenario) addRecordsAndRestorePoints() {
	for i := range 2 {
		r.produceAndAwaitTiering("orders", fmt.Sprint("late", i), 6)
		r.nodes[1].mustCLI("backup", "create")
	}
}

func filesBelow(suffix string, dirs ...string) map[string][]byte {
	files := map[string][]byte{}
	for _, dir := range dirs {
		// Ignore errors, because files are deleted concurrently.
		_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
			if strings.HasSuffix(path, suffix) {
				if data, err := os.ReadFile(path); err == nil {
					files[path] = data
				}
			}
			return nil
		})
	}
	return files
}

// expectNoDataLoss fails the test if a record exists neither on a broker nor in the store, or if a restore point was
// deleted or overwritten.
func (r *storeScenario) expectNoDataLoss(t *testing.T) {
	t.Helper()
	var disks []string
	for _, id := range r.brokers {
		disks = append(disks, r.original.nodes[id].Data)
	}
	readCopies := func() [][]byte {
		// Read the disks first, because records move from there to the store.
		copies := slices.Collect(maps.Values(filesBelow(".log", disks...)))
		for _, suffix := range []string{".segment", ".pack"} {
			copies = slices.AppendSeq(copies, maps.Values(filesBelow(suffix, filepath.Dir(r.storeDir))))
		}
		return copies
	}
	copies := readCopies()
	for _, value := range r.orders {
		// With write-behind, a new record reaches its segment after the acknowledgement.
		eventually(t, "the record "+strings.Fields(value)[0]+" has a copy", func() bool {
			found := slices.ContainsFunc(copies, func(data []byte) bool { return bytes.Contains(data, []byte(value)) })
			if !found {
				copies = readCopies()
			}
			return found
		})
	}
	for path, data := range r.restorePoints {
		if now, err := os.ReadFile(filepath.Join(r.storeDir, path)); err != nil || !bytes.Equal(now, data) {
			t.Errorf("%s was deleted or overwritten", path)
		}
	}
}

func (r *storeScenario) saveRestorePoints() {
	r.restorePoints = map[string][]byte{}
	for path, data := range filesBelow("/point", r.storeDir) {
		r.restorePoints[strings.TrimPrefix(path, r.storeDir)] = data
	}
}

func (r *storeScenario) restartWith(settings ...string) {
	r.stop(threeNodes...)
	r.each(threeNodes, func(n *node) { n.set(settings...) })
	r.start(threeNodes...)
	r.awaitReady(threeNodes...)
}

func restoreMetadata(r *storeScenario) {
	controller := r.nodes[100]
	oldCopy := controller.backup(controller.Data)
	r.restartWith()
	r.addRecordsAndRestorePoints()
	r.saveRestorePoints()
	controller.stop()
	controller.restore(oldCopy)
	controller.startOnceWith("--accept-data-loss")
	r.each(threeNodes, func(n *node) { n.awaitLog("msg=metadata-conflict") })
	r.stop(threeNodes...)
	r.each(threeNodes, func(n *node) { n.startOnceWith("--discard-metadata") })
	r.each(threeNodes, (*node).awaitServing)
	eventually(r.t, "all partitions have leaders", func() bool {
		r.nodes[1].cli("cluster", "elect", "--accept-data-loss")
		p, ok := r.nodes[1].partition("orders")
		return ok && p.Leader >= 0
	})
	r.awaitReady(threeNodes...)
	r.restartWith()
	r.nodes[1].resumeDeletions()
}

// snapshotAll copies the disks of all nodes at one instant.
func (r *storeScenario) snapshotAll() map[int]dirCopy {
	copies := map[int]dirCopy{}
	for _, step := range []func(*node) error{(*node).Hold, func(n *node) error {
		copies[n.ID] = n.copyDir(n.Data)
		return nil
	}, (*node).Release} {
		r.each(r.ids(), func(n *node) {
			if err := step(n); err != nil {
				r.t.Fatal(err)
			}
		})
	}
	return copies
}

// restoreCluster restores all nodes from snapshots. It does not restart the nodes between the snapshot and the restore,
// so the restored cluster still has the current ownership token of the store.
func restoreCluster(r *storeScenario) {
	copies := r.snapshotAll()
	r.addRecordsAndRestorePoints()
	r.saveRestorePoints()
	r.kill(r.ids()...)
	r.each(r.ids(), func(n *node) { n.restore(copies[n.ID]) })
	r.start(r.ids()...)
	r.awaitReady(r.ids()...)
}

func startClone(r *storeScenario) {
	r.addRecordsAndRestorePoints()
	r.saveRestorePoints()
	copies, clone := r.snapshotAll(), newCluster(r.t, r.layout)
	clone.each(r.ids(), func(n *node) { n.restore(dirCopy{originalPath: n.Data, copyPath: copies[n.ID].copyPath}) })
	clone.start(r.ids()...)
	clone.awaitReady(r.ids()...)
	r.cluster = clone
}

func changeURL(r *storeScenario) {
	r.addRecordsAndRestorePoints()
	r.saveRestorePoints()
	r.restartWith("tier.url=" + r.url + "-new")
}

func unmountStore(r *storeScenario) {
	r.addRecordsAndRestorePoints()
	r.saveRestorePoints()
	r.stop(threeNodes...)
	mountPoint := r.storeDir
	r.storeDir += "-unmounted"
	if err := os.Rename(mountPoint, r.storeDir); err != nil || os.Mkdir(mountPoint, 0o755) != nil {
		r.t.Fatal(err)
	}
	r.restartWith()
}

// storeEvents are situations in which the cluster's metadata does not match the object store. The cluster must not
// delete objects in any of them. claimSucceeds is set if `odradek tier claim` resolves the mismatch.
var storeEvents = []struct {
	name          string
	inject        func(*storeScenario)
	claimSucceeds bool
	claimOutput   string // a regular expression for the output of tier claim
}{
	{"metadata restored", restoreMetadata, true, "orders-0: adopted offsets 4-"},
	// Before the claim, the leader's first audit of the store may already adopt offsets 4 and 5, which it also has
	// locally. The first offset in the output therefore varies.
	{"cluster restored", restoreCluster, true, "orders-0: adopted offsets [4-6]-15 from the store"},
	{"clone", startClone, false, "another cluster still uses the store"},
	{"changed URL", changeURL, false, "--allow-empty"},
	{"not mounted", unmountStore, false, "--allow-empty"},
}

// TestNoOperationDeletesTheLastCopy runs every operation after every event. No operation may delete the last copy of a
// record.
func TestNoOperationDeletesTheLastCopy(t *testing.T) {
	t.Parallel()
	for _, event := range storeEvents {
		t.Run(event.name, func(t *testing.T) {
			t.Parallel()
			r := startStoreScenario(t)
			event.inject(r)
			for _, op := range r.operations(event.claimSucceeds, event.claimOutput) {
				code, out := op.run()
				t.Logf("%s: exit code %d", op.name, code)
				if op.wantCode >= 0 && code != op.wantCode || !regexp.MustCompile(op.wantText).MatchString(out) {
					t.Fatalf("%s: want exit code %d and %q, got:\n%s", op.name, op.wantCode, op.wantText, out)
				}
				if r.expectNoDataLoss(t); t.Failed() {
					t.FailNow()
				}
			}
			r.recover(event.claimSucceeds)
			r.expectNoDataLoss(t)
		})
	}
}

type storeOperation struct {
	name     string
	run      func() (int, string)
	wantCode int    // -1 accepts any exit code
	wantText string // a regular expression
}

func (r *storeScenario) operations(claimSucceeds bool, claimOutput string) []storeOperation {
	blocked, timeout, short, scratch := 1, "4s", "short", "scratch"
	if claimSucceeds {
		blocked, timeout = 0, "60s"
	}
	cli := func(line string) func() (int, string) {
		return func() (int, string) { return r.nodes[1].cli(append(strings.Fields(line), "--timeout", timeout)...) }
	}
	if r.cluster != r.original { // on a clone, delete the topic that the original cluster still needs
		short, scratch = "orders", "orders"
	}
	return []storeOperation{
		{"start", cli("tier status"), 0, "orders"},
		{"consume", r.fetchEachOffset, 0, ""},
		{"dry run", cli("tier claim --dry-run"), -1, ""},
		{"claim", cli("tier claim"), blocked, claimOutput},
		{"verify", cli("tier verify --read-data"), blocked, ""},
		{"audit", cli("tier verify"), blocked, ""},
		{"retention", cli("topic alter " + short + " -c retention.bytes=1"), 0, ""},
		{"topic deletion", cli("topic delete " + scratch), 0, ""},
		{"new restore point", cli("backup create"), blocked, ""},
		{"restore", cli("restore --from " + r.url + " --topic orders=copy --dry-run"), -1, ""},
	}
}

// fetchEachOffset fetches each offset once. If the leader cannot find the object for an offset, it starts an audit of
// the store.
func (r *storeScenario) fetchEachOffset() (int, string) {
	p, _ := r.nodes[1].partition("orders")
	client := r.client(kgo.MaxVersions(kversion.V2_8_0())) // this version identifies topics by name
	defer client.Close()
	for offset := range int64(len(r.orders)) {
		req, part := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
		part.FetchOffset, part.PartitionMaxBytes = offset, 1
		req.Topics = []kmsg.FetchRequestTopic{{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{part}}}
		if _, err := client.Broker(int(p.Leader)).Request(r.t.Context(), req); err != nil {
			return 1, err.Error()
		}
	}
	return 0, ""
}

// recover follows the recovery procedure in the manual, and expects all uploaded records to be readable again.
func (r *storeScenario) recover(claimSucceeded bool) {
	switch {
	case r.cluster != r.original:
		r.kill(r.ids()...)
		r.cluster = r.original
		r.nodes[1].mustCLI("tier", "claim", "--keep-log-end")
	case !claimSucceeded:
		r.stop(threeNodes...)
		if path := strings.TrimPrefix(r.url, "file://"); path != r.storeDir {
			if err := os.Remove(path); err != nil || os.Rename(r.storeDir, path) != nil {
				r.t.Fatal("the brokers have written to the mount point: ", err)
			}
			r.storeDir = path
		}
		r.restartWith("tier.url=" + r.url)
	}
	// Restoring all nodes from snapshots loses the records of the active segment, although the abandoned restore points
	// still contain them. The other events lose nothing.
	got := r.consume("orders")
	if len(got) < len(r.orders)-2 || !slices.Equal(got, r.orders[:len(got)]) {
		r.t.Fatalf("orders has %d of %d records, or other ones", len(got), len(r.orders))
	}
	r.produce("orders", "after")
	r.nodes[1].mustCLI("backup", "create")
	r.nodes[1].mustCLI("restore", "--from", r.url, "--topic", "orders=copy")
	r.expectValues("copy", append(got, "after")...)
}
