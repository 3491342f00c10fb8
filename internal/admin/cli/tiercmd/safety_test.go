package tiercmd_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/clientlib"
	"odradek/internal/testkit/need"
)

// shortStoreTimeout shortens the period after a restart during which a broker does not delete objects.
const shortStoreTimeout = "tier.request.timeout.ms=5000"

func (c *cluster) restart(settings ...string) *cluster {
	if err := c.nodes.Node(1).Stop(); err != nil {
		c.t.Fatal(err)
	}
	return startIn(c.t, c.dir, 1, c.store, settings...)
}

func (c *cluster) waitUntilUploaded(topic string) {
	c.t.Helper()
	c.waitUntil("the upload of "+topic, func() bool {
		list := decode[[]status](c, "tier status "+topic)
		return len(list) > 0 && list[0].TierEnd > 0 && list[0].PendingBytes == 0
	})
}

// expectRestorable restores topic a from the newest restore point, and checks that the copy has all records.
func (c *cluster) expectRestorable(flags string) {
	c.t.Helper()
	c.run("restore FROM --topic a=copy" + flags)
	if got, want := c.records("copy"), c.records("a"); !slices.Equal(got, want) || len(want) == 0 {
		c.t.Fatalf("restored %d of %d records", len(got), len(want))
	}
}

func largest(t *testing.T, paths []string) (path string, data []byte) {
	for _, p := range paths {
		if content, err := os.ReadFile(p); err != nil {
			t.Fatal(err)
		} else if len(content) >= len(data) {
			path, data = p, content
		}
	}
	return path, data
}

// TestDamageIsRepaired deletes or corrupts each kind of object that the newest restore point references, while the
// broker still has all records on disk.
func TestDamageIsRepaired(t *testing.T) {
	need.Slow(t)
	for _, kind := range []string{".segment", ".manifest", ".pack", ".catalog", "/point"} {
		for _, x := range []struct{ damage, remedy, setting string }{
			{"lost", "tier verify", ""}, {"lost", "backup create", ""}, {"corrupt", "tier verify --read-data", ""},
			{"corrupt", "", "tier.scrub.interval.ms=100"},
		} {
			t.Run(fmt.Sprint(kind[1:], " ", x), func(t *testing.T) {
				c := start(t, 1, t.TempDir(), append(strings.Fields(x.setting), backup)...)
				c.run("topic create a")
				c.produce("a", 0, 5)
				c.waitUntilUploaded("a")
				point := c.createRestorePoint()
				paths := findFiles(t, c.store, kind)
				if kind != ".segment" && kind != ".pack" {
					paths = paths[len(paths)-1:]
				} else if kind == ".pack" {
					points := findFiles(t, c.store, "/point")
					paths = findFiles(t, filepath.Dir(points[len(points)-1]), kind)
				}
				path, data := largest(t, paths)
				err := os.Remove(path)
				if data[len(data)/2]++; x.damage == "corrupt" {
					err = os.WriteFile(path, data, 0o600)
				}
				if err != nil {
					t.Fatal(err)
				}
				if x.remedy != "" {
					c.run(x.remedy)
				} else {
					c.waitUntil("a repair", func() bool {
						now, _ := os.ReadFile(path) // a manifest is repaired in place
						brokers, _ := c.admin.TierStatus(t.Context())
						return brokers[0].Backup.Newest.Number > point.Number && !brokers[0].Backup.Newest.Damaged ||
							kind == ".manifest" && !bytes.Equal(now, data)
					})
				}
				c.run("cluster health")
				c.expectRestorable("")
			})
		}
	}
}

func TestLossWithoutACopyIsReportedEverywhere(t *testing.T) {
	c := start(t, 1, t.TempDir(), backup)
	c.run("topic create a" + tiered)
	c.produce("a", 0, 8)
	c.waitUntilTiered("a")
	c.createRestorePoint()
	if err := os.Remove(findFiles(t, c.store, ".segment")[0]); err != nil {
		t.Fatal(err)
	}
	c.expect(10, "lacks records", "backup create")
	if out := c.expect(10, "not healthy", "cluster health"); !strings.Contains(out, "the newest restore point") {
		t.Errorf("health printed %q", out)
	}
	c.expect(10, "topic a, partition 0: offsets 0-", "tier verify")
	c.expect(0, "are damaged", "backup list FROM")
	c.deleteRecords("a", 40)
	c.waitUntil("a good point", func() bool { code, _, _ := c.try("tier verify"); return code == 0 })
	c.run("cluster health")
	c.expectRestorable("")
}

func (c *cluster) deleteRecords(topic string, offset int64) {
	c.t.Helper()
	if _, err := c.admin.DeleteRecords(c.t.Context(),
		clientlib.DeleteTo{TopicPartition: clientlib.TopicPartition{Topic: topic}, Offset: offset}); err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) storeHas(text string) bool {
	found := false
	// Objects can be deleted during the walk.
	_ = filepath.Walk(c.store, func(path string, _ os.FileInfo, _ error) error {
		data, _ := os.ReadFile(path)
		found = found || bytes.Contains(data, []byte(text))
		return nil
	})
	return found
}

// TestRemovedRecordsLeaveTheStore removes a record through topic deletion, retention, DeleteRecords and compaction. It
// checks that the record disappears from the object store, although other records in the same objects remain.
func TestRemovedRecordsLeaveTheStore(t *testing.T) {
	c := start(t, 1, t.TempDir(), backup, "backup.interval.ms=100", "backup.retention.ms=300",
		"backup.exclude.topics=excluded.*", "log.cleaner.backoff.ms=50")
	const compact = " -c cleanup.policy=compact -c min.cleanable.dirty.ratio=0.001"
	write := func(topic, line string) {
		command := "produce " + topic + " --key : -X compression.type=none"
		if c.exec(t.Context(), command, line+"\n", io.Discard, io.Discard) != 0 {
			t.Fatal("cannot produce to", topic)
		}
	}
	deleteFirst := func(topic string) { c.deleteRecords(topic, 1) }
	expire := func(topic string) { c.run("topic alter " + topic + " -c retention.ms=1") }
	deleteTopic := func(topic string) { c.run("topic delete " + topic) }
	cases := []struct {
		topic, configs string
		remove         func(topic string)
	}{
		{"deleted", "", deleteTopic}, {"expired", "", expire}, {"truncated", "", deleteFirst},
		{"tiered-deleted", tiered, deleteTopic}, {"tiered-expired", tiered, expire},
		{"tiered-truncated", tiered, deleteFirst},
		{"excluded-deleted", tiered, deleteTopic}, {"excluded-expired", tiered, expire},
		{"excluded-truncated", tiered, deleteFirst},
		{"frozen", tiered, func(topic string) {
			c.run("topic alter " + topic + " -c remote.log.copy.disable=true -c local.retention.bytes=-2")
			expire(topic)
		}},
		{"compacted", compact, func(topic string) {
			write(topic, "key:new")
			for i := range 3 { // compaction skips the newest segments
				write(topic, fmt.Sprintf("later%d:%02000d", i, 0))
			}
		}},
	}
	c.run("topic create idle")
	write("idle", "key:stays")
	for _, x := range cases {
		c.run("topic create " + x.topic + x.configs)
		write(x.topic, "key:secret-of-"+x.topic+".")
		for i := range 3 {
			write(x.topic, fmt.Sprintf("other%d:%02000d", i, 0))
		}
	}
	for _, x := range cases {
		c.waitUntilUploaded(x.topic)
		if !c.storeHas("secret-of-" + x.topic + ".") {
			t.Fatalf("the record of %s was never stored", x.topic)
		}
		x.remove(x.topic)
	}
	for _, x := range cases {
		c.waitUntil("the removal from "+x.topic, func() bool { return !c.storeHas("secret-of-" + x.topic + ".") })
	}
	if !c.storeHas("stays") || len(c.records("tiered-truncated")) != 3 {
		t.Error("records that were not removed are missing")
	}
}

func writeKeys(t *testing.T, keys ...byte) string {
	var text string
	for _, k := range keys {
		text += base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{k}, 32)) + "\n"
	}
	path := filepath.Join(t.TempDir(), "keys")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestKeyThatIsRemovedTooEarly(t *testing.T) {
	with := func(keys ...byte) []string {
		return []string{backup, shortStoreTimeout, "tier.encryption.key.file=" + writeKeys(t, keys...)}
	}
	c := start(t, 1, t.TempDir(), with(1)...)
	c.run("topic create a")
	c.produce("a", 0, 5)
	c.waitUntilUploaded("a")
	c = c.restart(with(2, 1)...)
	c.run("tier verify")
	c.waitUntil("the count of the keys", func() bool { code, _, _ := c.try("tier status --keys"); return code == 0 })
	if keys := decode[[]clientlib.EncryptionKey](c, "tier status --keys"); len(keys) != 2 || keys[1].Objects == 0 {
		t.Fatalf("got %+v", keys)
	}
	c.expect(0, "(key 2 in the key file) is needed by", "tier status")
	c.createRestorePoint()

	c = c.restart(with(2)...)
	c.expect(1, "start a new backup with: odradek tier claim", "tier verify --timeout 1s")
	c.expect(1, "which is not configured", "backup create --timeout 1s")
	c.expect(10, "not healthy", "cluster health")
	c.run("tier claim")
	c.run("cluster health")
	c.expectRestorable(" --key-file " + writeKeys(t, 2))
}

func TestNewLocation(t *testing.T) {
	c := start(t, 1, t.TempDir(), backup)
	c.run("topic create a")
	c.produce("a", 0, 5)
	c.waitUntilUploaded("a")
	c.createRestorePoint()
	old := findFiles(t, c.store, "")
	oldStore := c.store
	c.store = filepath.Join(t.TempDir(), "new")
	c = c.restart(backup)
	c.expect(1, "--allow-empty", "tier claim")
	c.expect(0, "the store is empty", "tier claim --allow-empty --dry-run")
	c.expect(1, "no owner object", "backup create --timeout 1s")
	c.expect(10, "not healthy", "cluster health")
	if _, err := os.Stat(c.store); err == nil {
		t.Fatal("the broker has written to the new location without consent")
	}
	c.run("tier claim --allow-empty")
	c.run("cluster health")
	c.expectRestorable("")
	if now := findFiles(t, oldStore, ""); len(now) < len(old) {
		t.Errorf("the old location has only %v", now)
	}

	// The old location still has an ownership token of this cluster, but lacks the objects that the cluster wrote
	// later.
	c.store = oldStore
	c = c.restart(backup)
	c.expect(1, "odradek tier claim", "backup create --timeout 1s")
}

func TestRestoreShowsBothHistories(t *testing.T) {
	c := start(t, 1, t.TempDir(), backup)
	c.run("topic create a")
	c.run("topic create many -p 12") // more than a broker compares at once
	c.produce("a", 0, 1)
	c.createRestorePoint()
	copied := t.TempDir()
	if err := c.nodes.Node(1).Stop(); err != nil || os.CopyFS(copied, os.DirFS(c.dir)) != nil {
		t.Fatal(err)
	}
	c = startIn(t, c.dir, 1, c.store, backup)
	c.produce("a", 0, 5)
	abandoned := c.createRestorePoint()
	c.dir = copied
	c = c.restart(backup, "remote.log.manager.task.interval.ms=1000")
	c.expect(0, "would keep restore points", "tier claim --dry-run --timeout 2s")
	c.expect(0, "kept restore points", "tier claim")
	c.produce("a", 0, 1)
	if next := c.createRestorePoint(); next.Number <= abandoned.Number {
		t.Fatalf("point %d follows point %d", next.Number, abandoned.Number)
	}
	c.expect(0, "belong to a history that the cluster has left", "backup list FROM")
	at := " --at " + abandoned.Time.Format("2006-01-02T15:04:05.000Z")
	c.expect(2, fmt.Sprintf("--point %d ", abandoned.Number), "restore FROM --topic a=old"+at)
	c.run(fmt.Sprint("restore FROM --topic a=old --point ", abandoned.Number))
	if n := len(c.records("old")); n != 60 {
		t.Errorf("the abandoned point has %d records", n)
	}
	c.expect(0, "two histories", "restore FROM --topic a=copy --dry-run")
	c.expectRestorable("")
}
