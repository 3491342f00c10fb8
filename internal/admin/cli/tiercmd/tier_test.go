package tiercmd_test

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"

	"odradek/core/image"
	"odradek/core/record"
)

func TestWithoutAStore(t *testing.T) {
	c := start(t, 1, "")
	c.store = t.TempDir()
	for _, line := range []string{"tier status", "tier verify", "tier claim", "backup create", "restore FROM"} {
		c.expect(1, "set tier.url on all brokers", line)
	}
	c.expect(1, "remote.log.storage.system.enable=true", "topic create a"+tiered)
	c.expect(5, "there is no backup at --from", "backup list FROM")
	if out := c.run("cluster features"); strings.Contains(out, "tier") {
		t.Errorf("features:\n%s", out)
	}
	for line, text := range map[string]string{
		"restore": "--from is required", "restore --from=": "--from is empty", "restore --from /a": "invalid --from",
		"restore FROM --point 0": "invalid --point", "restore FROM --point 1 --at 2026-01-01T00:00:00Z": "exclude",
		"restore FROM --at 12:00": "invalid --at", "restore FROM --topic a=": "invalid --topic",
		"restore FROM -c x=1": "not a topic property", "restore FROM -r 0": "invalid --replicas",
		"restore FROM a": "--topic", "backup list FROM --source x": "invalid --source",
		"backup list FROM --key-file /none": "--key-file", "backup list FROM -o xml": "invalid -o",
		"cluster features downgrade x": "NAME=LEVEL", "restore FROM -c retention.ms=6M": "months",
	} {
		c.expect(2, text, line)
	}
}

func TestVerifyFindsLostObjects(t *testing.T) {
	c := start(t, 1, t.TempDir())
	c.expect(1, "nothing to claim", "tier claim")
	c.expect(1, "backup.enable=true", "backup create")
	c.run("topic create plain")
	c.run("topic create a" + tiered)
	c.expect(0, "topic plain does not use the object store", "tier status plain")
	c.expect(5, "missing", "tier status missing")
	c.produce("a", 0, 8)
	if s := c.waitUntilTiered("a"); s.LogStart != 0 || s.LogEnd != 80 || s.StoredBytes == 0 {
		t.Fatalf("%+v", s)
	}
	if out := c.run("tier verify") + c.run("tier claim"); !strings.HasPrefix(out, "a\t0\tok\t-\n") {
		t.Fatalf("verify and claim printed %q", out)
	}
	if err := os.Remove(findFiles(t, c.store, ".segment")[0]); err != nil {
		t.Fatal(err)
	}
	c.expect(10, "topic a, partition 0: offsets 0-", "tier verify a")
	if out := c.expect(10, "not healthy", "cluster health"); !strings.Contains(out, "the object store lacks") {
		t.Errorf("health printed %q", out)
	}
}

func TestDrainCopiesOnlyWhatTheStoreLacks(t *testing.T) {
	c := start(t, 2, t.TempDir())
	c.run("topic create a -r 1 -c remote.storage.enable=true")
	c.produce("a", 0, 12)
	var s status
	c.waitUntil("the uploads", func() bool {
		s = decode[[]status](c, "tier status a")[0]
		return s.TierEnd > 0 && s.PendingBytes == 0
	})
	topics, err := c.admin.Topics(t.Context(), "a")
	if err != nil {
		t.Fatal(err)
	}
	drain := "broker drain --throttle off " + string('0'+topics[0].Partitions[0].Leader)
	plan := decode[struct {
		Bytes      int64
		Partitions []struct{ LocalBytes, RemoteBytes int64 }
	}](c, drain+" --dry-run")
	if p := plan.Partitions[0]; plan.Bytes != s.LocalBytes-s.StoredBytes || p.LocalBytes != s.LocalBytes ||
		p.RemoteBytes != s.StoredBytes {
		t.Errorf("plan %+v for %+v", plan, s)
	}
	before := c.records("a")
	if c.run(drain + " --undo-file " + t.TempDir() + "/undo"); !slices.Equal(c.records("a"), before) {
		t.Error("the records have changed")
	}
}

// tierRecords counts the records of tiered storage in the nodes' metadata logs and snapshots.
func (c *cluster) tierRecords() (n int) {
	for _, path := range append(findFiles(c.t, c.dir, ".log"), findFiles(c.t, c.dir, ".checkpoint")...) {
		data, _ := os.ReadFile(path) // it may just have been deleted
		for it := record.Batches(data); strings.Contains(path, "__cluster_metadata") && it.Next(); {
			for records := it.Batch.Records(nil, nil); !it.Batch.Control() && records.Next(); {
				r, _, err := image.ParseRecord(bytes.Clone(records.Record.Value))
				if err == nil && r.Type() >= image.TypeTierStore {
					n++
				}
			}
		}
	}
	return n
}

func TestDowngradeRemovesAllTierRecords(t *testing.T) {
	const downgrade = "cluster features downgrade odradek.tier.version=0"
	c := start(t, 3, t.TempDir(), "metadata.log.max.record.bytes.between.snapshots=2000",
		"tier.request.timeout.ms=1000") // a deleted topic keeps its tombstone for twice this time
	c.run("topic create plain")
	if c.run("cluster features upgrade"); c.tierRecords() > 0 {
		t.Fatal("a cluster that does not use its store has tier records")
	}
	c.run("topic create a" + tiered)
	c.produce("a", 0, 8)
	c.waitUntilTiered("a")
	c.expect(1, "Topic a uses tiered storage", downgrade)
	if c.tierRecords() == 0 {
		t.Fatal("the test finds no tier records")
	}
	c.run("topic delete a")
	c.waitUntil("the downgrade", func() bool { code, _, _ := c.try(downgrade); return code == 0 })
	c.waitUntil("the removal of the records", func() bool { return c.tierRecords() == 0 })
	if left := findFiles(t, c.store, ".segment"); len(left) > 0 {
		t.Errorf("objects remain: %v", left)
	}
	c.run("topic create b" + tiered)
	c.produce("b", 0, 8)
	c.waitUntilTiered("b")
}

func TestCommandsNameMissingPermissions(t *testing.T) {
	c := start(t, 1, t.TempDir(), backup, authorizer, "allow.everyone.if.no.acl.found=true")
	c.createRestorePoint()
	c.run("acl add --allow ANONYMOUS --operation describe --cluster")
	c.run("tier status")
	for _, line := range []string{"tier verify", "tier claim", "backup create", "restore FROM --dry-run"} {
		c.expect(4, "--operation alter --cluster", line)
	}
}
