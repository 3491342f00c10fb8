package mirrorcmd_test

import (
	"strings"
	"testing"

	"odradek/internal/services/mirroring"
	"odradek/internal/testkit/need"
)

// The last step of a migration relies on this check before the source is shut down.
func TestWaitFindsLateWritesToTheSource(t *testing.T) {
	t.Parallel()
	for _, state := range []string{"resume", "pause"} {
		t.Run(state, func(t *testing.T) {
			t.Parallel()
			a, b := start(t, "a", 1), start(t, "b", 1, "mirror.sync.interval.ms=1000")
			a.run("topic create t")
			b.mirror(a, "--topic t")
			b.promote(a)
			b.run("mirror " + state + " m")
			b.run("mirror status m --wait")
			a.produce("t", 0, "forgotten")
			b.expectExit("mirror status m --wait", 10, "has grown by 1")
		})
	}
}

func TestDeletedTopicIsCopiedAgainOnlyBeforeItsPromotion(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create promoted copying")
	b.mirror(a, "--topic *")
	b.run("mirror promote m --topic promoted --idle 50ms --source " + a.file)
	b.sync()
	b.run("topic delete promoted copying")
	b.stop(1)
	b.restart(1)
	b.awaitState("copying", "copying", "")
	b.sync()
	b.run("topic create promoted")
	b.produce("promoted", 0, "new")
	b.sync()
	equal(t, "mirrored topics", len(b.status().Topics), 1)
}

func TestOutputDoesNotClaimWhatIsUnknown(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t omitted")
	b.mirror(a, "--topic t")
	b.sync()
	b.run("mirror pause m")
	b.stop(1)
	b.restart(1)
	a.produce("t", 0, "uncopied")
	b.expectExit("mirror status m", 0, "unknown")
	b.expectExit("mirror status", 0, "unknown")
	b.expectExit("mirror verify --source "+a.file, 10, "lacks the offsets 0 to 0")
	b.expectExit("mirror verify --source "+a.file, 10, "lacks 1 topic of the source, such as omitted")
}

func TestTransactionOfTheSourceIsNotHanging(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create orders")
	a.begin("open").send("orders", "pending")
	b.mirror(a, "--topic orders")
	b.awaitEnd("orders", 1)
	if found := b.run("txn find-hanging --older-than 0s"); strings.Contains(found, "orders") {
		t.Errorf("the command reports a transaction that the source's coordinator will end:\n%s", found)
	}
}

// A reset on the source must reach the mirror although no process remembers the earlier offset.
func TestOffsetResetWhileTheMirrorIsDown(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t")
	a.produce("t", 0, "1 2 3")
	a.commitOffset("g", "t", 3)
	b.mirror(a, "--topic t")
	b.sync()
	equal(t, "the copied offset", b.offset("g", "t").Offset, 3)
	b.stop(1)
	a.commitOffset("g", "t", 1)
	b.restart(1)
	b.sync()
	equal(t, "the offset after the reset", b.offset("g", "t").Offset, 1)
}

func TestWaitFindsTopicsThatItCannotCheck(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create recreated deleted-there deleted-here")
	a.produce("recreated", 0, "1 2 3")
	b.mirror(a, "--topic *")
	if table := b.run("mirror promote m --idle 50ms --source " + a.file); strings.Contains(table, "unknown") {
		t.Errorf("the promotion prints no lag:\n%s", table)
	}
	a.run("topic delete deleted-there")
	b.run("topic delete deleted-here")
	b.run("mirror status m --wait")

	a.run("topic create new")
	b.expectExit("mirror status m --wait", 10, "the topic new, which was not copied")
	b.awaitMetric("odradek_mirror_problem_topics", 1)
	b.run("mirror alter m --exclude new")
	need.Eventually(t, "the error ends", func() bool { return b.status().Error == "" })
	b.awaitMetric("odradek_mirror_problem_topics", 0)

	a.run("topic delete recreated")
	a.run("topic create recreated")
	b.expectExit("mirror status m --wait", 10, "recreated the promoted topic recreated")
	b.awaitMetric("odradek_mirror_problem_topics", 1)
}

func TestLagIsUnknownWhileTheSourceIsDown(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t")
	a.produce("t", 0, "copied")
	b.mirror(a, "--topic t")
	b.await("t", "has no lag", func(s *mirroring.TopicStatus) bool { return s.LagKnown() && s.Lag() == 0 })
	b.run("mirror pause m")
	b.await("t", "is paused", func(s *mirroring.TopicStatus) bool { return !s.LagKnown() })
	a.produce("t", 0, "uncopied")
	b.expectExit("mirror verify --source "+a.file, 10, "lacks the offsets 1 to 1")
	b.run("mirror resume m")
	b.await("t", "has a lag", (*mirroring.TopicStatus).LagKnown)
	a.stop(1)
	b.await("t", "has an unknown lag", func(s *mirroring.TopicStatus) bool { return !s.LagKnown() })
}
