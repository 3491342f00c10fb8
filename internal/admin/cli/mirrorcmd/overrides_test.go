package mirrorcmd_test

import (
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

func TestFailoverAppliesOverrides(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t")
	b.mirror(a, "--topic t -c retention.ms=1")
	a.produce("t", 0, "only-copy")
	b.awaitEnd("t", 1)
	a.stop(1)
	b.run("mirror alter m -c retention.ms=999999999")
	b.run("mirror failover m -y")
	if configs := b.run("config describe --topic t"); !strings.Contains(configs, "999999999") {
		t.Fatalf("the failover has not applied the override:\n%s", configs)
	}
	equal(t, "values", b.values("t"), "only-copy")
}

// The test follows the advice in the reason of a topic that may lack tombstones.
func TestResumeWithLongerTombstoneRetention(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1, "mirror.sync.interval.ms=2000")
	a.run("topic create t -c delete.retention.ms=0" + compacted)
	a.produce("t", 0, "a=1")
	b.mirror(a, "--topic t -c delete.retention.ms=1")
	b.awaitEnd("t", 1)
	b.run("mirror pause m")
	a.produce("t", 0, "c=1")
	a.deleteKey("t", "a")
	b.run("mirror resume m")
	b.awaitState("t", "stopped", "tombstone")
	b.run("mirror alter m -c delete.retention.ms=1h")
	b.sync()
	b.run("mirror resume m")
	need.Eventually(t, "the copy continues", func() bool { return strings.HasPrefix(b.values("t"), "a=1 c=1") })
}

// A topic that the source has deleted is the only copy, and must not delay the other topics.
func TestDeletedTopicStopsAndKeepsItsRecords(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t other")
	b.mirror(a, "--topic t --topic other -c retention.ms=1")
	a.produce("t", 0, "only-copy")
	b.awaitEnd("t", 1)
	a.run("topic delete t")
	b.awaitState("t", "stopped", "no longer exists")
	b.run("mirror alter m -c retention.ms=999999999")
	b.run("mirror failover m --topic t -y")
	if configs := b.run("config describe --topic t"); !strings.Contains(configs, "999999999") {
		t.Fatalf("the failover has not applied the override:\n%s", configs)
	}
	equal(t, "values", b.values("t"), "only-copy")
}

func TestReadOnlyTopicKeepsItsCleanupPolicy(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t")
	b.mirror(a, "--topic t")
	b.sync()
	b.expectExit("config alter --topic t cleanup.policy=compact -y", 1, "read-only copy")
	a.run("config alter --topic t cleanup.policy=compact -y")
	b.promote(a)
	if configs := b.run("config describe --topic t"); !strings.Contains(configs, "compact") {
		t.Fatalf("the mirror has not copied the source's policy:\n%s", configs)
	}
}
