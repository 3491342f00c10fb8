package safety

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// storeRun is a cluster of three brokers with tiered storage and backup, to which something has happened.
type storeRun struct {
	*cluster          // that runs the operations
	owner    *cluster // whose records must survive; it differs from cluster only for a clone
	url      string
	store    string            // the directory that holds the real objects
	orders   []string          // the acknowledged records of the tiered topic
	points   map[string][]byte // the point objects before the event, by path
}

var storeLayout = layout{controllers: []int{100}, brokers: three, settings: []string{
	"remote.log.storage.system.enable=true", "backup.enable=true", "backup.interval.ms=3600000",
	"tier.segment.bytes=4096", "remote.log.manager.task.interval.ms=500", "tier.request.timeout.ms=3000",
	"remote.log.manager.task.retry.backoff.max.ms=500", "offsets.topic.num.partitions=1"}}

func startStoreRun(t *testing.T) *storeRun {
	r := &storeRun{store: filepath.Join(t.TempDir(), "store")}
	r.url = "file://" + r.store
	l := storeLayout
	l.settings = append(slices.Clone(l.settings), "tier.url="+r.url)
	r.cluster = startCluster(t, l)
	r.owner = r.cluster
	for _, topic := range []string{"orders", "short", "scratch"} {
		r.nodes[1].mustCLI("topic", "create", topic, "-r", "3", "-c", "remote.storage.enable=true",
			"-c", "local.retention.bytes=1", "-c", "retention.ms=-1")
		r.write(topic, "early", 6)
	}
	r.nodes[1].mustCLI("backup", "create")
	return r
}

// write produces records of which two fill a segment, and waits until the closed segments are only in the store.
func (r *storeRun) write(topic, label string, count int) {
	r.t.Helper()
	var values []string
	for i := range count {
		values = append(values, fmt.Sprintf("%s-%s-%d %01800d", topic, label, i, 0))
	}
	if r.owner.produce(topic, values...); topic == "orders" {
		r.orders = append(r.orders, values...)
	}
	eventually(r.t, topic+" is tiered", func() bool {
		var status []struct{ LocalStart, TierEnd, PendingBytes int64 }
		_, out := r.owner.nodes[1].cli("tier", "status", topic, "-o", "json")
		_ = json.Unmarshal([]byte(out[max(strings.Index(out, "["), 0):]), &status) // an error leaves it empty
		return len(status) == 1 && status[0].PendingBytes == 0 && status[0].TierEnd > 0 &&
			status[0].LocalStart >= status[0].TierEnd
	})
}

// advance stores records and points that earlier copies of the nodes do not know.
func (r *storeRun) advance() {
	for i := range 2 {
		r.write("orders", fmt.Sprint("late", i), 6)
		r.nodes[1].mustCLI("backup", "create")
	}
}

func filesBelow(suffix string, dirs ...string) map[string][]byte {
	files := map[string][]byte{}
	for _, dir := range dirs {
		_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error { // files come and go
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

// expectSafe fails the test if a record has no copy left, or if a restore point was deleted or overwritten.
func (r *storeRun) expectSafe(t *testing.T) {
	t.Helper()
	var disks []string
	for _, id := range r.brokers {
		disks = append(disks, r.owner.nodes[id].Data)
	}
	copies := slices.Collect(maps.Values(filesBelow(".log", disks...))) // first, because records move to the store
	for _, suffix := range []string{".segment", ".pack"} {
		copies = slices.AppendSeq(copies, maps.Values(filesBelow(suffix, filepath.Dir(r.store))))
	}
	for _, value := range r.orders {
		if !slices.ContainsFunc(copies, func(data []byte) bool { return bytes.Contains(data, []byte(value)) }) {
			t.Errorf("the record %s has no copy left", strings.Fields(value)[0])
		}
	}
	for path, data := range r.points {
		if now, err := os.ReadFile(filepath.Join(r.store, path)); err != nil || !bytes.Equal(now, data) {
			t.Errorf("%s was deleted or overwritten", path)
		}
	}
}

func (r *storeRun) rememberPoints() {
	r.points = map[string][]byte{}
	for path, data := range filesBelow("/point", r.store) {
		r.points[strings.TrimPrefix(path, r.store)] = data
	}
}

func (r *storeRun) restartWith(settings ...string) {
	r.stop(three...)
	r.each(three, func(n *node) { n.set(settings...) })
	r.start(three...)
	r.awaitReady(three...)
}

func restoreMetadata(r *storeRun) {
	controller := r.nodes[100]
	older := controller.backup(controller.Data)
	r.restartWith()
	r.advance()
	r.rememberPoints()
	controller.stop()
	controller.restore(older)
	controller.startOnceWith("--accept-data-loss")
	r.each(three, func(n *node) { n.awaitLog("msg=metadata-conflict") })
	r.stop(three...)
	r.each(three, func(n *node) { n.startOnceWith("--discard-metadata") })
	r.each(three, (*node).awaitServing)
	eventually(r.t, "all partitions have leaders", func() bool {
		r.nodes[1].cli("cluster", "elect", "--accept-data-loss")
		p, ok := r.nodes[1].partition("orders")
		return ok && p.Leader >= 0
	})
	r.awaitReady(three...)
}

// snapshotAll copies the disks of all nodes at one instant.
func (r *storeRun) snapshotAll() map[int]copyOf {
	copies := map[int]copyOf{}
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

// restoreCluster does not restart the nodes after the snapshot, so the restored cluster knows the current token.
func restoreCluster(r *storeRun) {
	copies := r.snapshotAll()
	r.advance()
	r.rememberPoints()
	r.kill(r.ids()...)
	r.each(r.ids(), func(n *node) { n.restore(copies[n.ID]) })
	r.start(r.ids()...)
	r.awaitReady(r.ids()...)
}

func startClone(r *storeRun) {
	r.advance()
	r.rememberPoints()
	copies, clone := r.snapshotAll(), newCluster(r.t, r.layout)
	clone.each(r.ids(), func(n *node) { n.restore(copyOf{of: n.Data, at: copies[n.ID].at}) })
	clone.start(r.ids()...)
	clone.awaitReady(r.ids()...)
	r.cluster = clone
}

func changeURL(r *storeRun) {
	r.advance()
	r.rememberPoints()
	r.restartWith("tier.url=" + r.url + "-new")
}

func unmountStore(r *storeRun) {
	r.advance()
	r.rememberPoints()
	r.stop(three...)
	mountPoint := r.store
	r.store += "-unmounted"
	if err := os.Rename(mountPoint, r.store); err != nil || os.Mkdir(mountPoint, 0o755) != nil {
		r.t.Fatal(err)
	}
	r.restartWith()
}

// storeEvents are the cases of "deleting needs positive evidence". resumes is set where a claim ends the problem.
var storeEvents = []struct {
	name    string
	happen  func(*storeRun)
	resumes bool
	claim   string // what tier claim prints
}{
	{"metadata restored", restoreMetadata, true, "orders-0: adopted offsets 4-"},
	// The leader's first audit may adopt offsets 4 and 5, which it also has locally, before the claim.
	{"cluster restored", restoreCluster, true, "-15 from the store"},
	{"clone", startClone, false, "another cluster still uses the store"},
	{"changed URL", changeURL, false, "--allow-empty"},
	{"not mounted", unmountStore, false, "--allow-empty"},
}

// TestNoOperationDeletesTheLastCopy runs every operation after every event, before and after a claim.
func TestNoOperationDeletesTheLastCopy(t *testing.T) {
	t.Parallel()
	for _, event := range storeEvents {
		t.Run(event.name, func(t *testing.T) {
			t.Parallel()
			r := startStoreRun(t)
			event.happen(r)
			for _, op := range r.operations(event.resumes, event.claim) {
				code, out := op.run()
				t.Logf("%s: exit code %d", op.name, code)
				if op.code >= 0 && code != op.code || !strings.Contains(out, op.text) {
					t.Fatalf("%s: want exit code %d and %q, got:\n%s", op.name, op.code, op.text, out)
				}
				if r.expectSafe(t); t.Failed() {
					t.FailNow()
				}
			}
			r.recover(event.resumes)
			r.expectSafe(t)
		})
	}
}

type storeOperation struct {
	name string
	run  func() (int, string)
	code int // -1: any
	text string
}

func (r *storeRun) operations(resumes bool, claimed string) []storeOperation {
	blocked, timeout, short, scratch := 1, "4s", "short", "scratch"
	if resumes {
		blocked, timeout = 0, "60s"
	}
	cli := func(line string) func() (int, string) {
		return func() (int, string) { return r.nodes[1].cli(append(strings.Fields(line), "--timeout", timeout)...) }
	}
	if r.cluster != r.owner { // a clone's operator may well give up the topic that production needs
		short, scratch = "orders", "orders"
	}
	return []storeOperation{
		{"start", cli("tier status"), 0, "orders"},
		{"consume", r.fetchEach, 0, ""},
		{"dry run", cli("tier claim --dry-run"), -1, ""},
		{"claim", cli("tier claim"), blocked, claimed},
		{"verify", cli("tier verify --read-data"), blocked, ""},
		{"audit", cli("tier verify"), blocked, ""},
		{"retention", cli("topic alter " + short + " -c retention.bytes=1"), 0, ""},
		{"topic deletion", cli("topic delete " + scratch), 0, ""},
		{"new restore point", cli("backup create"), blocked, ""},
		{"restore", cli("restore --from " + r.url + " --topic orders=copy --dry-run"), -1, ""},
	}
}

// fetchEach asks for each offset once. The leader may not find its object, and then starts an audit.
func (r *storeRun) fetchEach() (int, string) {
	p, _ := r.nodes[1].partition("orders")
	client := r.client(kgo.MaxVersions(kversion.V2_8_0())) // topics by name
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

// recover does what the manual says, and expects all records that were stored to be readable again.
func (r *storeRun) recover(resumed bool) {
	switch {
	case r.cluster != r.owner:
		r.kill(r.ids()...)
		r.cluster = r.owner
		r.nodes[1].mustCLI("tier", "claim", "--keep-log-end")
	case !resumed:
		r.stop(three...)
		if path := strings.TrimPrefix(r.url, "file://"); path != r.store {
			if err := os.Remove(path); err != nil || os.Rename(r.store, path) != nil {
				r.t.Fatal("the brokers have written to the mount point: ", err)
			}
			r.store = path
		}
		r.restartWith("tier.url=" + r.url)
	}
	// Only a snapshot of all nodes loses the active segment, whose records the abandoned points still have.
	got := r.consume("orders")
	if len(got) < len(r.orders)-2 || !slices.Equal(got, r.orders[:len(got)]) {
		r.t.Fatalf("orders has %d of %d records, or other ones", len(got), len(r.orders))
	}
	r.produce("orders", "after")
	r.nodes[1].mustCLI("backup", "create")
	r.nodes[1].mustCLI("restore", "--from", r.url, "--topic", "orders=copy")
	r.expect("copy", append(got, "after")...)
}
