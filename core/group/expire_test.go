package group

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/timer"
	"odradek/core/errcode"
	"odradek/core/image"
)

const week = 7 * 24 * 3_600_000

// TestOffsetExpiry checks when the offsets of each kind of group expire.
func TestOffsetExpiry(t *testing.T) {
	for _, c := range []struct {
		name    string
		prepare func(b *broker)
		beat    bool   // the members stay in the group
		topic   string // the topic of the committed offset
		after   int64  // milliseconds until the offset expires, or 0 if it never does
	}{
		{"simple", func(b *broker) { b.send(commit("g", "", -1, "alpha", 0, 1)) }, false, "alpha", week},
		{"explicit time", func(b *broker) {
			b.send(with(commit("g", "", -1, "alpha", 0, 1),
				func(q *kmsg.OffsetCommitRequest) { q.Version, q.RetentionTimeMillis = 2, 3_600_000 }))
		}, false, "alpha", 3_600_000},
		{"Empty, from when it became so", func(b *broker) {
			ids := b.stableGroup("g", 1)
			b.send(commit("g", ids[0], 1, "alpha", 0, 1))
			for range 1000 {
				b.advance(9_000)
				b.send(heartbeat("g", ids[0], 1))
			}
			b.send(leave("g", ids[0]))
		}, false, "alpha", week},
		{"subscribed", func(b *broker) { b.send(commit("g", b.stableGroup("g", 1)[0], 1, "alpha", 0, 1)) }, true,
			"alpha",
			0},
		{"not subscribed any more", func(b *broker) { b.send(commit("g", b.stableGroup("g", 1)[0], 1, "beta", 0, 1)) },
			true, "beta", week},
		{"held by a transaction", func(b *broker) {
			b.send(commit("g", "", -1, "alpha", 0, 1))
			b.send(&kmsg.TxnOffsetCommitRequest{Version: 3, Group: "g", Generation: -1, ProducerID: 7,
				Topics: []kmsg.TxnOffsetCommitRequestTopic{
					{Topic: "alpha", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Partition: 0,
						Offset: 9}}}}})
		}, false, "alpha", 0},
	} {
		config := Defaults()
		b := newBroker(t, config)
		c.prepare(b)
		from := b.in.Mono
		hold := func(ms int64) {
			if !c.beat {
				b.advance(ms)
				return
			}
			m := b.shard.groups["g"].members.joinOrder[0]
			m.sessionMs = 1<<31 - 1 // avoids simulating a week of heartbeats
			b.send(heartbeat("g", m.id, 1))
			b.advance(ms)
		}
		expect := c.after
		if expect == 0 {
			expect = 2 * week
		}
		hold(expect - 1_000)
		if b.committed("g", c.topic, 0) != 1 {
			t.Errorf("%s: the offset expired early", c.name)
		}
		hold(config.RetentionCheckMs + 1_000)
		if gone := b.committed("g", c.topic, 0) == -1; gone != (c.after != 0) {
			t.Errorf("%s: after %d ms it is gone: %v", c.name, (b.in.Mono-from)/millisecond, gone)
		}
		if g := b.shard.groups["g"]; c.after != 0 && !c.beat && g != nil {
			t.Errorf("%s: the group is left: %+v", c.name, g)
		}
		if got, want := string(b.load().AppendStored(nil)), string(b.shard.AppendStored(nil)); got != want {
			t.Errorf("%s: a new coordinator has\n%s\ninstead of\n%s", c.name, got, want)
		}
	}
}

// Expiry processes a limited number of groups in each step, and resumes after the partition has rejected writes for a
// while.
func TestExpiryIsIncremental(t *testing.T) {
	b := newBroker(t, Defaults())
	for i := range 600 {
		b.send(commit(fmt.Sprint("g", i), "", -1, "alpha", 0, 1))
	}
	b.in.Refused = errcode.NotEnoughReplicas
	b.advance(week + 1)
	b.in.Refused = errcode.None
	most := 0
	for len(b.shard.groups) > 0 {
		before := len(b.shard.groups)
		at, _ := b.timers.Next()
		b.setClock(max(at, b.in.Mono))
		id, _ := b.timers.Pop(b.in.Mono)
		b.do(func() { b.shard.Due(&b.in, id, b.out) })
		most = max(most, before-len(b.shard.groups))
	}
	if most != groupsPerStep || b.in.Mono > (week+2_000)*millisecond {
		t.Fatalf("up to %d groups expired in one step, the last after %d ms", most, b.in.Mono/millisecond)
	}
}

// The offsets of a deleted topic are removed, even if the topic was recreated or the coordinator has changed.
func TestDeletedTopicRemovesOffsets(t *testing.T) {
	for _, change := range []bool{false, true} {
		b := newBroker(t, Defaults())
		for i := range 600 {
			b.send(commit(fmt.Sprint("g", i), "", -1, "alpha", 0, 1))
		}
		b.send(commit("other", "", -1, "beta", 0, 1))
		b.send(&kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{"g0", "g599", "g598"}})
		b.in.Image = recreated(t)
		if change {
			b.failover()
		} else {
			b.do(func() { b.shard.TopicChanged(&b.in, topicID("alpha"), "alpha", b.out) })
		}
		b.send(commit("new", "", -1, "alpha", 0, 1))
		b.advance(1)
		if len(b.shard.groups) != 2 || b.committed("new", "alpha", 0) != 1 || b.committed("other", "beta", 0) != 1 {
			t.Fatalf("failover %v: %d groups are left", change, len(b.shard.groups))
		}
	}
}

// A change to a topic keeps its offsets, and its deletion removes them.
func TestOffsetsSurviveTopicChangeUntilDeletion(t *testing.T) {
	b := newBroker(t, Defaults())
	b.send(commit("g", "", -1, "alpha", 0, 1))
	for _, step := range []struct {
		topics []string
		want   int64
	}{{[]string{"alpha", "beta"}, 1}, {[]string{"beta"}, -1}} {
		b.in.Image = topics(t, step.topics...)
		b.do(func() { b.shard.TopicChanged(&b.in, topicID("alpha"), "alpha", b.out) })
		b.do(func() { b.shard.TopicChanged(&b.in, topicID("unused"), "unused", b.out) })
		b.advance(1)
		if at := b.committed("g", "alpha", 0); at != step.want {
			t.Errorf("with topics %q the offset is %d", step.topics, at)
		}
	}
}

// recreated returns a metadata image in which alpha has a new topic ID and beta is unchanged.
func recreated(t *testing.T) *image.Image {
	img := topics(t, "beta")
	next, err := img.Replay([]image.Record{&image.TopicRecord{Name: "alpha", ID: topicID("alpha again")},
		&image.PartitionRecord{TopicID: topicID("alpha again"), Replicas: nodes(1), Isr: nodes(1),
			Leader: 1}}, image.At{Offset: 9, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	return next
}

// No offset expires while a loaded pattern is unresolved, because the subscribed topics are unknown.
func TestNoExpiryWhilePatternsAreUnresolved(t *testing.T) {
	b := newBroker(t, Defaults())
	one, expression := newConsumer(b, "g", "one"), "alph.*"
	one.pattern = &expression
	one.sendHeartbeat()
	if names, known := b.load().groups["g"].subscribed(); known {
		t.Errorf("the next leader takes the topics to be %v", names)
	}
}

// Restored metadata may lack a topic that still exists, so a new coordinator keeps its offsets during the pause.
func TestOffsetsOfUnknownTopicSurviveWhileDeletionsArePaused(t *testing.T) {
	for paused, want := range map[bool]int{false: 0, true: 1} {
		b := newBroker(t, Defaults())
		b.send(commit("g", "", -1, "alpha", 0, 1))
		b.in.Image, b.in.DeletionsPaused = recreated(t), paused
		b.failover()
		if b.advance(1); len(b.shard.groups) != want {
			t.Errorf("paused %v: %d groups are left, want %d", paused, len(b.shard.groups), want)
		}
	}
}

func TestJumpOfTheClockExpiresOffsetsOnlyAfterTheWait(t *testing.T) {
	b := newBroker(t, Defaults())
	b.send(commit("g", "", -1, "alpha", 0, 1))
	b.in.Jumps = new(timer.Jumps)
	b.in.Jumps.Observe(b.in.Mono/millisecond, int64(b.in.Wall))
	b.in.Wall += 2 * week
	b.in.Jumps.Observe(b.in.Mono/millisecond, int64(b.in.Wall))
	if b.advance(timer.JumpWaitMs - 1); b.committed("g", "alpha", 0) != 1 {
		t.Error("the offset has expired")
	}
	if b.advance(timer.JumpWaitMs); len(b.shard.groups) != 0 {
		t.Error("the offset never expires")
	}
}
