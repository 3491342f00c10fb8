package mirrorcmd_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/testkit/need"
)

func (c *cluster) awaitISR(topic string, ids ...record.NodeID) {
	c.t.Helper()
	need.Eventually(c.t, fmt.Sprint("the ISR of ", topic, " is ", ids), func() bool {
		t, ok := c.nodes.Node(1).Image().Topic(topic)
		return ok && slices.Equal(slices.Sorted(slices.Values(t.Partitions[0].Isr)), ids)
	})
}

func TestFailoverAndFailback(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 3, "offsets.topic.replication.factor=3"), start(t, "b", 1)
	a.run("topic create t --replica-assignment 2:3")
	a.produce("t", 0, "both")
	openAtFailover := a.begin("straddling").send("t", "s1")
	b.mirror(a, "--topic *")
	b.awaitEnd("t", 2)
	b.expectExit("mirror failover m --dry-run", 0, "t-0 has 1 open transaction")
	b.run("mirror failover m -y")
	b.run("mirror failover m")
	b.produce("t", 0, "new1 new2")
	b.commitOffset("g", "t", 1)
	equal(t, "values", b.values("t"), "both new1 new2")

	openAtFailover.send("t", "s2").commit()
	a.begin("aborted").send("t", "aborted").abort()
	a.produce("t", 0, "old1 old2 old3 old4 old5")
	a.commitOffset("g", "t", 9)
	a.commitOffset("only-here", "t", 9)
	b.run("mirror delete m")
	a.stop(3) // broker 3 misses the truncation

	a.mirror(b, "--topic *")
	a.expectExit("mirror rejoin m --dry-run --save x --source "+b.file, 0, "t\t0\ttruncate\t2\t11")
	equal(t, "produce after a dry run", a.produceAs("t", 0, record.NoProducer, "old6"), errcode.None)
	dir := t.TempDir()
	a.write(filepath.Join(dir, "t-0.jsonl"), "other\n")
	a.expectExit("mirror rejoin m -y --save "+dir+" --source "+b.file, 1, "has other records")
	if kept, _ := os.ReadFile(filepath.Join(dir, "t-0.jsonl")); string(kept) != "other\n" {
		t.Fatalf("the file was overwritten: %s", kept)
	}
	a.run("mirror resume m") // resuming must not append to the diverged log
	a.awaitState("t", "stopped", "has not finished")
	equal(t, "produce", a.produceAs("t", 0, record.NoProducer, "no"), errcode.PolicyViolation)
	plan, saved := a.rejoin(b)
	equal(t, "saved", saved, "s1 s2 old1 old2 old3 old4 old5 old6")
	equal(t, "recreate", plan.Topics[0].Recreate, "")
	equal(t, "the source's offset", a.offset("g", "t").Offset, 1)
	equal(t, "the lowered offset", a.offset("only-here", "t").Offset, 2)
	a.sync()
	a.verify(b)
	a.promote(b)
	a.run("mirror delete m")
	a.expectExit("cluster features downgrade odradek.mirror.version=0", 1, "missed a truncation")

	a.restart(3)
	a.awaitISR("t", 2, 3)
	a.run("cluster health") // no lost committed records are reported
	a.stop(2)
	equal(t, "values on the late replica", a.values("t"), "both new1 new2")
	a.restart(2)
	a.produce("t", 0, "back")
	a.awaitISR("t", 2, 3)
	a.stop(3)
	equal(t, "values after a restart", a.values("t"), "both new1 new2 back")
}

// A replica that was offline during the truncation and the promotion must not bring back the diverged records, even if
// it becomes leader in an unclean election. It must also end the transaction that is open at the truncation offset.
func TestLateReplicaLeads(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 3), start(t, "b", 1)
	a.run("topic create t --replica-assignment 2:3")
	a.produceAs("t", 0, 77, "both")
	open := a.begin("open").send("t", "open")
	b.mirror(a, "--topic *")
	b.awaitEnd("t", 2)
	b.run("mirror failover m -y")
	open.commit()
	a.produce("t", 0, "old1 old2")
	a.stop(3)
	a.mirror(b, "--topic *")
	_, saved := a.rejoin(b)
	equal(t, "saved", saved, "open old1 old2")
	a.promote(b)
	a.stop(2)
	a.restart(3)
	a.run("cluster elect --accept-data-loss t-0")
	equal(t, "produce", a.produceAs("t", 0, 77, "after"), errcode.None)
	equal(t, "values", a.values("t"), "both after")
}

func TestRejoinWaitsForLocalTransactions(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t")
	b.run("topic create t -p 2")
	b.produce("t", 0, "theirs")
	open := a.begin("open").send("t", "late")
	a.mirror(b, "--topic t")
	done, dir := make(chan string), t.TempDir()
	go func() {
		_, _, stderr := a.try("mirror rejoin m -y --save "+dir+" --source "+b.file, "")
		done <- stderr
	}()
	a.awaitState("t", "stopped", "has not finished")
	open.commit()
	log := <-done
	if saved, _ := os.ReadFile(filepath.Join(dir, "t-0.jsonl")); !strings.Contains(string(saved), `"late"`) {
		t.Fatalf("the file has %q\n%s", saved, log)
	}
	a.sync()
	a.verify(b)
	equal(t, "values", a.values("t"), "theirs")
}

func TestRejoinOfCompactedTopics(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create diverged equal -c min.compaction.lag.ms=0 -c flush.ms=77" + compacted)
	a.produce("diverged", 0, "k=1")
	a.produce("equal", 0, "k=1")
	b.mirror(a, "--topic *")
	b.promote(a)
	a.produce("diverged", 0, "k=2")
	a.compact("diverged", "k=2") // a truncation would leave the key without a value
	a.mirror(b, "--topic *")
	plan, saved := a.rejoin(b)
	equal(t, "recreated", fmt.Sprint(plan.Topics[0].Recreate != "", plan.Topics[1].Recreate != ""), "true false")
	equal(t, "saved", strings.ReplaceAll(saved, " ~", ""), "k=2")
	a.sync()
	equal(t, "values", a.values("diverged")+" "+a.values("equal"), "k=1 k=1")
	if configs := a.run("config describe --topic diverged"); !strings.Contains(configs, "flush.ms\t77") {
		t.Fatalf("the topic has lost its configs:\n%s", configs)
	}
}

func TestDivergenceIsFoundInFewFetches(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t")
	fill := func(c *cluster, batches int) {
		for range batches {
			c.produceAs("t", 0, record.NoProducer, slices.Repeat([]string{"x"}, 1001)...)
		}
	}
	fill(a, 30)
	b.mirror(a, "--topic *")
	b.promote(a)
	fill(a, 100)
	fill(b, 100)
	a.mirror(b, "--topic *")
	plan, _ := a.rejoin(b)
	p := plan.Topics[0].Partitions[0]
	if t.Logf("%d fetches", p.Fetches); p.From != 30_030 || p.Saved != 100_100 || p.Fetches > 20 {
		t.Fatalf("%+v", p)
	}
}

func TestRejoinOfLongestTopicName(t *testing.T) {
	t.Parallel()
	a, b, topic, dir := start(t, "a", 1), start(t, "b", 1), strings.Repeat("t", 249), t.TempDir()
	a.run("topic create " + topic)
	b.run("topic create " + topic)
	a.produce(topic, 0, "diverged")
	a.mirror(b, "--topic *")
	a.run("mirror rejoin m -y --save " + dir + " --source " + b.file)
	files, _ := filepath.Glob(filepath.Join(dir, "t*-0.jsonl"))
	equal(t, "files", len(files), 1)
	b.run("topic import " + topic + " " + files[0])
	equal(t, "imported values", b.values(topic), "diverged")
}

func TestFailedRejoinNamesItsFiles(t *testing.T) {
	t.Parallel()
	a, b, dir := start(t, "a", 1), start(t, "b", 1), t.TempDir()
	a.run("topic create first second")
	b.run("topic create first second")
	a.produce("first", 0, "diverged")
	a.produce("second", 0, "diverged")
	a.mirror(b, "--topic *")
	a.write(filepath.Join(dir, "second-0.jsonl"), "other\n")
	a.expectExit("mirror rejoin m -y --save "+dir+" --source "+b.file, 1, "saved "+filepath.Join(dir, "first-0.jsonl"))
}

func TestRejoinResetsShareGroups(t *testing.T) {
	t.Parallel()
	shares := []string{"share.coordinator.state.topic.num.partitions=1", "share.coordinator.state.topic.min.isr=1",
		"share.coordinator.state.topic.replication.factor=1"}
	a, b := start(t, "a", 1, shares...), start(t, "b", 1)
	a.run("topic create t")
	a.produce("t", 0, "both")
	b.mirror(a, "--topic *")
	b.promote(a)
	b.produce("t", 0, "new")
	a.produce("t", 0, "old1 old2 old3")
	a.run("config alter --group workers share.auto.offset.reset=earliest")
	a.run("consume t --share workers -n 4")
	a.mirror(b, "--topic *")
	a.rejoin(b)
	a.sync()
	equal(t, "the share group's next record", a.run("consume t --share workers -n 1"), "new\n")
}

func TestProtectedTopicDoesNotRejoin(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1, "topic.policy.protected.pattern=t"), start(t, "b", 1)
	for _, c := range []*cluster{a, b} {
		c.run("topic create t -p 1")
	}
	a.produce("t", 0, "only-here")
	a.mirror(b, "--topic *")
	for _, mode := range []string{"--dry-run", "-y"} {
		a.expectExit("mirror rejoin m "+mode+" --save "+t.TempDir()+" --source "+b.file, 1, "topic t is protected")
	}
	a.produce("t", 0, "more")
	equal(t, "values", a.values("t"), "only-here more")
}
