package mirrorcmd_test

import (
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/internal/admin/console"
	"odradek/internal/services/mirroring"
	"odradek/internal/testkit/need"
)

func TestMigration(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 2, "log.retention.ms=1")
	a.run("topic create orders _private skipped -p 2")
	a.produce("orders", 1, "x y")
	a.begin("one").send("orders", "c1 c2").commit()
	a.begin("two").send("orders", "aborted").abort()
	a.awaitValues("orders", "c1 c2")
	equal(t, "produce", a.produceAs("orders", 0, 77, "first"), errcode.None)
	a.commitOffset("g", "orders", 2)
	a.commitOffset("beyond", "orders", 1000)
	b.mirror(a, "--topic * --exclude skip* -r 2")
	b.run("mirror status m --wait")
	equal(t, "topics", len(b.status().Topics), 1)
	equal(t, "values", b.values("orders"), "c1 c2 first")
	g := b.offset("g", "orders")
	equal(t, "offset, epoch and metadata", fmt.Sprint(g.Offset, g.LeaderEpoch, g.Metadata), "2 -1note")
	equal(t, "clamped offset", b.offset("beyond", "orders").Offset, 6)

	equal(t, "produce", b.produceAs("orders", 0, record.NoProducer, "no"), errcode.PolicyViolation)
	b.expectExit("topic alter orders -p 5", 1, "read-only copy")
	b.expectExit("topic delete-records orders:0 --before 1 -y", 1, "POLICY_VIOLATION")
	b.expectExit("mirror promote m --dry-run --source "+a.file, 0, "make these topics writable")
	b.expectExit("mirror alter m --dry-run --group a,b", 0, "not a list")
	b.expectExit("mirror delete m", 1, "read-only topics")

	a.run("topic alter orders -p 3")
	a.run("topic create later")
	a.produce("later", 0, "l1")
	a.produce("orders", 2, "z")
	a.run("config alter --topic orders retention.ms=999999999 max.message.bytes=5000000")
	a.commitOffset("g", "orders", 5)
	b.promote(a)
	b.verify(a)
	equal(t, "offset", b.offset("g", "orders").Offset, 5)
	equal(t, "the new topic", b.values("later"), "l1")
	if configs := b.run("config describe --topic orders"); !strings.Contains(configs, "999999999") {
		t.Fatalf("the promotion has not copied the configs:\n%s", configs)
	}

	// The promoted topic must not treat a batch with the source's producer ID and sequence number as a duplicate, even
	// after the other replica has restarted and recovered its log.
	b.stop(2)
	b.restart(2)
	equal(t, "produce", b.produceAs("orders", 0, 77, "second"), errcode.None)
	equal(t, "values", b.values("orders"), "c1 c2 first second")

	b.run("mirror status m")
	a.produce("orders", 0, "forgotten")
	b.awaitState("orders", "promoted", "has grown by 1")
	b.expectExit("mirror status", 10, "has grown")
	b.expectExit("cluster health", 10, "has grown")
	b.expectExit("mirror verify --source "+a.file, 10, "offset 6 of orders-0")
	b.expectExit("cluster features downgrade odradek.mirror.version=0", 1, "mirror m exists")
	b.expectExit("mirror delete m --dry-run", 0, "would be deleted")
	b.run("mirror delete m")
	b.run("cluster features downgrade odradek.mirror.version=0")
	equal(t, "values", b.values("orders"), "c1 c2 first second")
}

func TestRecoveryPointWaitsForOutput(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create in out")
	a.produce("in", 0, "1 2 3")
	a.commitOffset("app", "in", 1)
	b.mirror(a, "--topic *")
	b.sync()
	open := a.begin("app").send("out", "result")
	a.commitOffset("app", "in", 3)
	need.Eventually(t, "the round waits", func() bool {
		return strings.Contains(b.status().Waiting, "out-0 has an open")
	})
	equal(t, "the input offset before its output", b.offset("app", "in").Offset, 1)
	b.expectExit("mirror promote m --idle 10ms --timeout 1s --source "+a.file, 10, "open transaction")

	a.run("topic create meanwhile") // the blocked recovery point must not delay new topics
	b.awaitState("meanwhile", "copying", "")

	// A transaction marker from the local coordinator must not end a transaction that was copied from the source.
	producers, err := b.client.Admin().Producers(t.Context(), clientlib.TopicPartition{Topic: "out"})
	b.check(err)
	_, err = b.client.Do(t.Context(), clientlib.Operation{Target: proto.Any(), MaxVersion: 1,
		Request: &kmsg.WriteTxnMarkersRequest{Markers: []kmsg.WriteTxnMarkersRequestMarker{{ProducerID: producers[0].ID,
			ProducerEpoch: 99, Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: "out",
				Partitions: []int32{0}}}}}}})
	b.check(err)
	open.commit()
	b.sync()
	b.awaitValues("out", "result")
	equal(t, "the input offset", b.offset("app", "in").Offset, 3)

	// A committed offset on the mirror decreases only when the offset on the source decreases.
	a.commitOffset("app", "in", 1)
	b.sync()
	equal(t, "the offset after a reset", b.offset("app", "in").Offset, 1)
	b.commitOffset("app", "in", 3)
	a.commitOffset("app", "in", 2)
	b.sync()
	b.promote(a)
	equal(t, "the offset of a consumer that has moved", b.offset("app", "in").Offset, 3)

	equal(t, "a late commit", b.copyOffset("app", "in", 3, 1), errcode.FencedStateEpoch)
	equal(t, "the offset after a round's late commit", b.offset("app", "in").Offset, 3)
}

func TestLogStartFollowsTheSource(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t empty")
	a.produceAs("t", 0, record.NoProducer, "0", "1", "2")
	a.produce("empty", 0, "gone")
	a.run("topic delete-records t:0 --before 1 -y") // the new log start is inside a batch
	a.run("topic delete-records empty:0 --before 1 -y")
	b.mirror(a, "--topic * -c retention.ms=1 -c segment.ms=1")
	b.sync()
	b.awaitEnd("empty", 1)
	b.awaitValues("t", "1 2")
	a.run("topic delete-records t --before 2 -y")
	b.awaitValues("t", "2")

	// Two transactions are open on the mirror. The source then deletes a range that the mirror has not copied. That
	// range has only one offset, which holds the commit marker of one of the two transactions.
	ended, continues := a.begin("ended").send("t", "e"), a.begin("continues").send("t", "c1")
	b.awaitEnd("t", 5)
	b.run("mirror pause m")
	ended.commit()
	a.awaitValues("t", "2 e") // waits until the commit marker is written
	continues.send("t", "c2")
	continues.commit()
	a.awaitValues("t", "2 e c1 c2")
	a.run("topic delete-records t --before 6 -y")
	b.run("mirror resume m")
	b.awaitValues("t", "c2")
	b.sync()
	b.stop(1)
	b.restart(1)
	b.awaitValues("t", "c2")
	b.verify(a)

	b.promote(a) // retention applies after the promotion
	need.Eventually(t, "the records expire", func() bool {
		code, stdout, _ := b.try("consume t --from earliest", "")
		return code == 0 && stdout == ""
	})
}

// snapshot copies the data directory of a single-node cluster, and returns a function that restores the copy.
func (c *cluster) snapshot() (restore func()) {
	dir, kept := c.nodes.Node(1).Dir(), filepath.Join(c.t.TempDir(), "copy")
	c.stop(1)
	c.check(os.CopyFS(kept, os.DirFS(dir)))
	c.restart(1)
	return func() {
		c.stop(1)
		c.check(os.RemoveAll(dir))
		c.check(os.CopyFS(dir, os.DirFS(kept)))
		c.restart(1)
	}
}

func TestSourceChangesItsHistory(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create replaced shorter recreated deleted")
	for _, topic := range []string{"replaced", "shorter", "recreated", "deleted"} {
		a.produce(topic, 0, "kept")
	}
	restore := a.snapshot()
	a.produce("replaced", 0, "lost1 lost2")
	a.produce("shorter", 0, "lost")
	b.mirror(a, "--topic *")
	b.sync()
	b.run("mirror pause m")
	restore()
	a.produce("replaced", 0, "new1 new2 new3")
	a.run("topic delete recreated deleted")
	a.run("topic create recreated")
	a.produce("recreated", 0, "other1 other2")
	for range 2 { // each resume compares the logs again
		b.run("mirror resume m")
		b.awaitState("replaced", "stopped", "offset 1 of replaced-0 differs")
		b.awaitState("shorter", "stopped", "ends at offset 1")
		b.awaitState("recreated", "stopped", "created again")
		b.awaitState("deleted", "stopped", "no longer exists")
	}
	equal(t, "the only copy", b.values("replaced")+" "+b.values("shorter"), "kept lost1 lost2 kept lost")
	b.expectExit("mirror promote m --source "+a.file, 10, "cannot promote")
	b.expectExit("mirror rejoin m -y --save "+t.TempDir()+" --source "+a.file, 5, "no topic deleted")
	b.run("mirror failover m --topic deleted -y")

	plan, saved := b.rejoin(a)
	equal(t, "saved", saved, "kept")
	equal(t, "actions", fmt.Sprint(plan.Topics[0].Recreate != "", plan.Topics[1].Recreate,
		plan.Topics[1].Partitions[0].Saved, plan.Topics[2].Partitions[0].Saved), "true2 1")
	b.run("mirror alter m --exclude deleted")
	b.sync()
	b.verify(a)
	equal(t, "values", b.values("replaced")+" "+b.values("recreated"), "kept new1 new2 new3 other1 other2")
}

// compact waits until compaction has reduced the topic's first partition to the given values.
func (c *cluster) compact(topic, want string) {
	c.t.Helper()
	need.Eventually(c.t, topic+" is compacted to "+want, func() bool {
		c.produce(topic, 0, "~")
		return strings.TrimSpace(strings.ReplaceAll(c.values(topic), " ~", "")) == want
	})
}

// deleteKey writes a tombstone, and waits until compaction has removed it.
func (c *cluster) deleteKey(topic, key string) {
	c.t.Helper()
	c.produce(topic, 0, key+"=")
	need.Eventually(c.t, "the tombstone expires", func() bool {
		c.produce(topic, 0, "~")
		return !strings.Contains(c.run("consume "+topic+" --from earliest --format <%k>"), "<"+key+">")
	})
}

const compacted = " -c cleanup.policy=compact -c segment.ms=1 -c min.cleanable.dirty.ratio=0"

func TestCompactedTopics(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t" + compacted)
	a.produce("t", 0, "a=1 b=1 a=2")
	a.compact("t", "b=1 a=2")
	b.mirror(a, "--topic t")
	b.sync()
	a.produce("t", 0, "b=2")
	b.sync()
	a.compact("t", "a=2 b=2")
	b.sync()
	b.verify(a) // only the mirror has b=1

	b.run("mirror alter m -c delete.retention.ms=1")
	a.produce("t", 0, "gone=1")
	a.run("config alter --topic t delete.retention.ms=0 -y")
	b.sync()
	b.run("mirror pause m")
	a.produce("t", 0, "c=1 c=2")
	a.deleteKey("t", "gone")
	b.run("mirror resume m")
	b.awaitState("t", "stopped", "tombstone")
	plan, _ := b.rejoin(a)
	if plan.Topics[0].Recreate == "" {
		t.Fatal("the rejoin has kept a topic that may lack tombstones")
	}
	b.sync()
	b.verify(a)

	// The source's producers stay irrelevant after compaction and log recovery.
	a.produceAs("t", 0, 77, "d=1")
	b.promote(a)
	b.run("config alter --topic t segment.ms=1 min.cleanable.dirty.ratio=0 delete.retention.ms=0 -y")
	b.produce("t", 0, "c=3")
	b.compact("t", "a=2 b=2 d=1 c=3")
	b.produce("t", 0, "c=4")
	b.compact("t", "a=2 b=2 d=1 c=4")
	b.stop(1)
	snapshots, _ := filepath.Glob(filepath.Join(b.nodes.Node(1).Dir(), "t-0", "*.snapshot"))
	for _, path := range snapshots {
		b.check(os.Remove(path))
	}
	b.restart(1)
	equal(t, "produce", b.produceAs("t", 0, 77, "d=2"), errcode.None)
	if values := b.values("t"); !strings.HasSuffix(values, "d=2") {
		t.Fatalf("the record was dropped as a duplicate: %s", values)
	}
}

func TestBadInputChangesNothing(t *testing.T) {
	t.Parallel()
	a, b, other := start(t, "a", 1), start(t, "b", 1), start(t, "other", 1, "mirror.sources.dir=")
	a.run("topic create t taken")
	b.run("topic create taken")
	b.produce("taken", 0, "mine")
	file := filepath.Join(b.sources, "m.properties")
	b.expectExit("mirror create m --topic t", 1, "m.properties")
	b.expectExit("mirror create ../m --topic t", 2, "invalid mirror name")
	b.expectExit("mirror create m --topic a.*b", 2, "only at the end")
	b.expectExit("mirror create m --topic t -r 2", 1, "eplication factor")
	b.expectExit("mirror create m --topic t -c no.such=1", 1, "no.such")
	other.expectExit("mirror create m --topic t", 1, "mirror.sources.dir")
	b.write(file, "client.id=x\n")
	b.expectExit("mirror create m --topic t", 1, "no bootstrap.servers")
	b.write(file, "bootstrap.servers="+b.nodes.Node(1).Address())
	b.expectExit("mirror create m --topic taken", 1, "cannot mirror itself")
	b.write(file, "\ufeffbootstrap.servers="+a.nodes.Node(1).Address()+"\r\n")
	b.expectExit("mirror create m --topic tpyo", 5, "tpyo")
	equal(t, "the feature", b.nodes.Node(1).Image().Feature(mirror.Feature), 0)

	b.run("mirror create m --topic t*")
	b.run("mirror create m --topic t*")
	b.expectExit("mirror create m --topic t", 6, "already exists")
	b.expectExit("mirror status nope", 5, "does not exist")
	b.expectExit("mirror status m --wait", 10, "taken (conflict)")
	b.expectExit("mirror promote m --source "+a.file, 10, "taken")
	b.expectExit("mirror promote m --topic t --source "+other.file, 1, "cluster ID")
	b.expectExit("mirror failover m --topic nope -y", 5, "no topic that matches")
	b.expectExit("mirror failover m", 2, "--yes")
	b.expectExit("mirror verify --source "+b.file, 1, "is this cluster")
	b.produce("taken", 0, "writable")
	b.run("mirror alter m --exclude taken")
	b.sync()
	b.run("mirror status m")

	other.run("topic create t")
	other.produce("t", 0, "foreign")
	b.write(file, "bootstrap.servers="+other.nodes.Node(1).Address())
	need.Eventually(t, "the error", func() bool { return strings.Contains(b.status().Error, "cluster ID") })
	b.write(file, "bootstrap.servers="+a.nodes.Node(1).Address())
	a.produce("t", 0, "right")
	b.awaitValues("t", "right")
}

func TestACLs(t *testing.T) {
	t.Parallel()
	secured := []string{"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users=User:ANONYMOUS"}
	a, b := start(t, "a", 1, secured...), start(t, "b", 1, secured...)
	a.run("topic create t")
	a.run("acl add --allow User:app1 --operation read --topic t")
	a.run("acl add --allow User:other --operation read --topic t")
	b.run("acl add --allow User:app2 --operation read --topic t")
	b.run("acl add --allow User:local --operation read --topic t")
	principals := func() (names []string) {
		acls, err := b.client.Admin().ACLs(t.Context(), clientlib.ACLFilter{})
		b.check(err)
		for _, acl := range acls {
			names = append(names, acl.Principal)
		}
		slices.Sort(names)
		return names
	}
	b.mirror(a, "--topic t --acls app*")
	b.sync()
	equal(t, "principals", fmt.Sprint(principals()), "[User:app1 User:local]")
	b.run("mirror alter m --acls *")
	a.run("acl add --deny User:* --operation write --topic *")
	a.run("acl add --deny User:* --operation write --topic archive") // only this denial is copied
	b.promote(a)
	equal(t, "principals", fmt.Sprint(principals()), "[User:* User:app1 User:other]")
}

func TestApplyAndExport(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t")
	b.write(filepath.Join(b.sources, "m.properties"), "bootstrap.servers="+a.nodes.Node(1).Address())
	apply := func(flags, text string, want int) string {
		t.Helper()
		code, stdout, stderr := b.try("apply -f - "+flags, text)
		if code != want {
			t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
		}
		return stderr
	}
	const manifest = "kind: Mirror\nname: m\ntopics: ['*']\nthrottle: 1MB\nconfig: {retention.ms: 1d}\n" +
		"writes: [billing=t*, billing=typo, dashboard-*=]\n"
	apply("--dry-run", manifest, 0)
	b.expectExit("mirror status m", 5, "")
	apply("", manifest, 0)
	b.sync()
	exported := b.run("export")
	if !strings.Contains(exported, "kind: Mirror") || strings.Contains(exported, "kind: Topic") {
		t.Fatal(exported)
	}
	apply("--check --prune --scope topics=*", exported, 0)
	if log := apply("", exported+"---\nkind: Topic\nname: t\npartitions: 9\n", 0); !strings.Contains(log, "read-only") {
		t.Fatal(log)
	}
	b.awaitReported("match no mirrored topic: billing=typo;")
	apply("--check", strings.Replace(manifest, "typo", "t", 1), 7)
	apply("", strings.Replace(manifest, "=typo", "", 1), 2)
	apply("--check", strings.Replace(manifest, "1MB", "2MB", 1), 7)
	apply("", strings.Replace(manifest, "1MB", "off", 1), 0)
	apply("-y --prune --scope mirrors=*", "kind: Topic\nname: u\n", 1) // it has a read-only topic
	apply("", "kind: Mirror\nname: m\ntopics: ['a*b']\n", 2)
}

func TestTieringAndBackup(t *testing.T) {
	t.Parallel()
	store := t.TempDir()
	a := start(t, "a", 1)
	b := start(t, "b", 1, "tier.url=file://"+store, "remote.log.storage.system.enable=true", "tier.segment.bytes=1024",
		"remote.log.manager.task.interval.ms=50", "backup.enable=true", "backup.interval.ms=3600000")
	a.run("topic create t")
	b.run("topic create local")
	all := strings.TrimSpace(strings.Repeat("0123456789 ", 60))
	a.produce("t", 0, all)
	b.mirror(a, "--topic t -c remote.storage.enable=true -c local.retention.ms=1 -c retention.ms=1000")
	b.sync()
	topic, _ := b.nodes.Node(1).Image().Topic("t")
	need.Eventually(t, "an upload", func() bool { return b.nodes.Node(1).Image().TierPointer(topic.ID, 0).End >= 40 })
	b.run("backup create")
	b.expectExit("restore --from file://"+store+" --topic t=copy --dry-run", 5, "t")
	b.stop(1) // after a restart, the last batch is read from the object store
	b.restart(1)
	a.run("topic delete-records t --before 30 -y")
	a.produce("t", 0, "last")
	b.awaitValues("t", all[30*11:]+" last")
	b.run("mirror alter m -c retention.ms=1d")
	b.await("t", "has no lag", func(s *mirroring.TopicStatus) bool { return s.Lag() == 0 })
	b.promote(a)
	b.run("backup create")
	b.run("restore --from file://" + store + " --topic t=copy")
	equal(t, "the restored topic", b.values("copy"), all[30*11:]+" last")
}

func TestThrottle(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t")
	for range 3 {
		a.produce("t", 0, "k="+strings.Repeat("x", 900_000))
	}
	b.mirror(a, "--topic t --throttle 1kB")
	b.awaitEnd("t", 1) // the throttle does not split a batch
	b.expectExit("mirror promote m --idle 10ms --timeout 1s --source "+a.file, 10, "t-0")
	b.awaitEnd("t", 1)
	b.run("mirror alter m --throttle 2kB") // a new rate cancels the current throttle delay
	b.awaitEnd("t", 2)
	b.run("mirror alter m --throttle off")
	b.awaitEnd("t", 3)
}

func TestConsolePage(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	pages, err := console.New(console.Options{Cluster: clientlib.Config{Bootstrap: b.nodes.Node(1).Address()}})
	b.check(err)
	defer pages.Close()
	shows := func(texts ...string) {
		t.Helper()
		page := httptest.NewRecorder()
		pages.ServeHTTP(page, httptest.NewRequest("GET", "http://127.0.0.1/mirrors", nil))
		for _, text := range texts {
			if !strings.Contains(page.Body.String(), text) {
				t.Fatalf("the page lacks %q:\n%s", text, page.Body)
			}
		}
	}
	shows("has no mirrors")
	a.run("topic create orders taken")
	b.run("topic create taken")
	b.mirror(a, "--topic *")
	b.sync()
	shows("orders", "copying", "conflict")
}
