package tiercmd_test

import (
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
)

const authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"

func (c *cluster) commit(group, topic string, offset int64) {
	c.t.Helper()
	if err := c.admin.AlterGroupOffsets(c.t.Context(), group, clientlib.CommitOffset{Offset: offset, LeaderEpoch: 0,
		Metadata: "note", TopicPartition: clientlib.TopicPartition{Topic: topic}}); err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) wantOffsets(group, want string) {
	c.t.Helper()
	if got, err := c.admin.GroupOffsets(c.t.Context(), group); err != nil || fmt.Sprintf("%v", got) != want {
		c.t.Errorf("group %s has %v, %v; want %s", group, got, err, want)
	}
}

func (c *cluster) wantRecords(topic string, want []string) {
	c.t.Helper()
	if got := c.records(topic); !slices.Equal(got, want) || len(want) == 0 {
		c.t.Errorf("topic %s has %d records that differ from the %d expected", topic, len(got), len(want))
	}
}

func TestRestoreDeletedTopicAtATime(t *testing.T) {
	c := start(t, 1, t.TempDir(), backup)
	c.run("topic create orders -p 2 -c max.message.bytes=99999")
	c.produce("orders", 0, 5)
	c.produce("orders", 1, 1)
	c.commit("billing", "orders", 7)
	early, records := c.createRestorePoint(), c.records("orders")
	c.produce("orders", 0, 1)
	c.commit("billing", "orders", 55)
	c.createRestorePoint()
	c.expect(6, "never overwrites", "restore FROM --topic orders=free --topic orders")
	c.expect(5, "", "topic describe free")
	c.run("topic delete orders")
	last := c.createRestorePoint()
	if list := decode[[]clientlib.RestorePoint](c, "backup list FROM"); !slices.Contains(list, early) ||
		list[len(list)-1] != last {
		t.Fatalf("listed %v, created %v and %v", list, early, last)
	}
	c.expect(5, "--at selects an earlier one", "restore FROM --topic orders")
	c.expect(5, "no restore point matches", "restore FROM --topic orders --at 2001-01-01T00:00:00Z")
	c.expect(2, "bucket", "restore --from s3://other?region=a&endpoint=http://127.0.0.1:1")

	restore := "restore FROM --topic orders=old --offsets -c retention.ms=2d --at " +
		early.Time.Format(time.RFC3339Nano)
	c.expect(0, "would restore 1 topic, the offsets of 1 group", restore+" --dry-run")
	c.expect(5, "", "topic describe old")
	if got := decode[clientlib.RestorePoint](c, restore); got != early {
		t.Errorf("restored %v, want %v", got, early)
	}
	c.wantRecords("old", records)
	c.wantOffsets("billing", "[{{old 0} 7 -1 note}]")
	if values, _ := c.admin.TopicValues(t.Context(), []string{"old"}, "max.message.bytes", "retention.ms"); fmt.Sprint(
		values["old"]) != "map[max.message.bytes:99999 retention.ms:172800000]" {
		t.Errorf("configs: %v", values)
	}
	c.produce("old", 0, 1)
	c.expect(6, "already exists", restore)
}

func TestRestoreClusterOfAnotherSize(t *testing.T) {
	store, password := t.TempDir(), filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	secured := []string{backup, authorizer, "super.users=User:ANONYMOUS"}
	old := start(t, 3, store, secured...)
	for _, line := range []string{"topic create history -r 3" + tiered, "topic create empty -r 1",
		"topic create plain -p 2 -r 2", "user add alice --new-password-file " + password,
		"acl add --allow alice --operation read --topic plain", "quota set --user alice --produce 1MB",
		"config alter --group billing consumer.session.timeout.ms=50000",
		"config alter --brokers message.max.bytes=2000000"} {
		old.run(line)
	}
	old.produce("history", 0, 8)
	old.produce("plain", 1, 3)
	old.waitUntilTiered("history")
	old.commit("billing", "history", 33)
	old.createRestorePoint()
	if rows := old.run("tier status"); !strings.HasPrefix(rows, "empty\t") || !strings.Contains(rows, "\n__consumer") {
		t.Errorf("tier status does not list the internal topics last:\n%s", rows)
	}
	history, plain := old.records("history"), old.records("plain")
	lists := []string{"user list", "acl list", "quota list", "config describe --group billing",
		"config describe --brokers"}
	var settings []string
	for _, line := range lists {
		settings = append(settings, old.run(line))
	}
	source := filepath.Dir(findFiles(t, store, "/owner")[0])
	for _, n := range old.nodes {
		if err := n.Stop(); err != nil {
			t.Fatal(err)
		}
	}

	c := start(t, 2, store, append(secured, "offsets.topic.replication.factor=2")...)
	c.createRestorePoint()
	c.expect(0, "restoring from store "+filepath.Base(source), "restore FROM --dry-run")
	c.expect(2, "(this cluster)", "restore FROM --security-only")
	c.run("topic create deleted")
	c.createRestorePoint()
	c.run("topic delete deleted")
	c.createRestorePoint()
	c.expect(2, "(this cluster)", "restore FROM")
	c.expect(0, "topic history is reduced to 2", "restore FROM --source "+filepath.Base(source))
	c.wantRecords("history", history)
	c.wantRecords("plain", plain)
	c.wantOffsets("billing", "[{{history 0} 33 -1 note}]")
	for i, line := range lists {
		if got := c.run(line); got != settings[i] || got == "" {
			t.Errorf("%s prints %q, want %q", line, got, settings[i])
		}
	}
	c.waitUntil("the copies", func() bool { return decode[[]status](c, "tier status history")[0].BorrowedBytes == 0 })
	if err := os.RemoveAll(source); err != nil {
		t.Fatal(err)
	}
	c.run("tier verify")
	c.run("cluster health --wait")
}

func keyFile(t *testing.T, key byte) string {
	path := filepath.Join(t.TempDir(), "keys")
	if err := os.WriteFile(path, []byte(base64.StdEncoding.EncodeToString(slices.Repeat([]byte{key}, 32))),
		0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestRestoreChecksBeforeItChanges(t *testing.T) {
	key := keyFile(t, 1)
	c := start(t, 1, t.TempDir(), backup, "tier.encryption.key.file="+key)
	c.run("topic create a" + tiered)
	c.produce("a", 0, 8)
	c.waitUntilTiered("a")
	c.commit("readers", "a", 1)
	c.createRestorePoint()
	const restore = "restore FROM --topic a=b --offsets --key-file "
	c.expect(1, "add that key to the key file", "backup list FROM")
	c.expect(1, "add that key to the key file", restore+keyFile(t, 2))
	c.expect(1, "replication factor", restore+key+" -r 2")

	ctx, stopConsumer := context.WithCancel(t.Context())
	consumerDone := make(chan int)
	go func() { consumerDone <- c.exec(ctx, "consume a --group readers --follow", "", io.Discard, io.Discard) }()
	c.waitUntil("the member", func() bool { return strings.Contains(c.run("group list"), "Stable") })
	c.expect(1, "group readers, because it has active members", restore+key)
	stopConsumer()
	<-consumerDone

	topics, _ := c.admin.Topics(t.Context(), "a")
	dir := base64.RawURLEncoding.EncodeToString(topics[0].ID[:])
	lost := slices.DeleteFunc(findFiles(t, c.store, ".segment"),
		func(p string) bool { return !strings.Contains(p, dir) })[1]
	if err := os.Remove(lost); err != nil {
		t.Fatal(err)
	}
	c.expect(1, "partition 0 of topic a: offsets", restore+key)
	c.expect(5, "", "topic describe b")
}

// interrupter cancels a command when it logs a text.
type interrupter struct {
	strings.Builder
	text   string
	cancel func()
}

func (i *interrupter) Write(p []byte) (int, error) {
	if strings.Contains(string(p), i.text) {
		i.cancel()
	}
	return i.Builder.Write(p)
}

func TestInterruptedRestoreContinues(t *testing.T) {
	key := keyFile(t, 1)
	old := start(t, 1, t.TempDir(), backup, "tier.encryption.key.file="+key)
	old.run("topic create a")
	old.produce("a", 0, 5)
	old.commit("billing", "a", 9)
	point, records := old.createRestorePoint(), old.records("a")
	restore := "restore FROM --key-file " + key

	// The target's brokers lack the key, so the restore waits until it is interrupted.
	c := start(t, 1, old.store)
	ctx, cancel := context.WithCancel(t.Context())
	log := &interrupter{text: "add that key", cancel: cancel}
	if code := c.exec(ctx, restore, "", io.Discard, log); code == 0 || !strings.Contains(log.String(), "a-0: ") ||
		!strings.Contains(log.String(), "run the same command again") {
		t.Fatalf("exit code %d\n%s", code, log.String())
	}
	c.expect(0, "a restore of 1 topic is in progress", "cluster health")
	old.produce("a", 0, 1)
	c.expect(6, "is being restored from point", fmt.Sprint(restore, " --point ", old.createRestorePoint().Number))
	if err := c.nodes.Node(1).Stop(); err != nil {
		t.Fatal(err)
	}

	c = startIn(t, c.dir, 1, old.store, "tier.encryption.key.file="+key)
	c.expect(0, fmt.Sprint("continuing the interrupted restore of point ", point.Number), restore)
	c.wantRecords("a", records)
	c.wantOffsets("billing", "[{{a 0} 9 -1 note}]")
}
