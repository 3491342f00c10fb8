package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// groupClosedEarly checks that a member that is closed at any point of its join leaves nothing that blocks later
// members. The session timeout is longer than the test.
func groupClosedEarly(t *testing.T, at string) {
	topic := filledTopic(t, at, "early", 2, 10)
	cfg := clientlib.GroupConfig{ID: "of-" + topic, Topics: []string{topic}, SessionTimeout: 20 * time.Minute}
	for i := range 12 {
		g, err := ownClient(t, at).Group(cfg)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Duration(i)*500*time.Microsecond)
		_, err = g.Poll(ctx)
		cancel()
		if closing := g.Close(deadline(t, time.Minute)); closing != nil || err != nil && !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err, closing)
		}
	}
	m := joinGroup(t, at, cfg)
	until(t, "a member joins", func() bool { return len(m.g.Assignment()) == 2 })
	m.leave()
}

// groupCrash checks that when a member disappears without leaving, the others take over after its session expires, and
// resume from its commits.
func groupCrash(t *testing.T, at string) {
	topic := filledTopic(t, at, "crash", 4, 40)
	cfg := clientlib.GroupConfig{ID: "of-" + topic, Topics: []string{topic}, SessionTimeout: 6 * time.Second,
		AutoCommit: time.Hour}
	crashes := ownClient(t, at)
	first := joinGroupOf(t, crashes, cfg)
	until(t, "all is read", func() bool { return len(first.values()) == 40 })
	second := joinGroup(t, at, cfg)
	until(t, "both have half", func() bool { return len(first.g.Assignment()) == 2 && len(second.g.Assignment()) == 2 })
	first.cancel()
	<-first.stopped
	crashes.Close()
	filled := append(second.values(), first.values()...)
	until(t, "the other has all", func() bool { return len(second.g.Assignment()) == 4 })
	second.leave()
	if again := second.values(); len(filled) != 40 || len(again) != 0 {
		t.Errorf("read %d of 40 records, and reread %v although all were committed", len(filled), again)
	}
}

// groupRestart checks that members continue without losing records after the coordinator is killed and restarted.
func groupRestart(t *testing.T, at string, restart func()) {
	topic := filledTopic(t, at, "restart", 4, 400)
	cfg := clientlib.GroupConfig{ID: "of-" + topic, Topics: []string{topic},
		Assignors: []proto.Assignor{proto.AssignCooperativeSticky}}
	members := []*ourMember{joinGroup(t, at, cfg), joinGroup(t, at, cfg)}
	all := func() []string {
		list := append(members[0].values(), members[1].values()...)
		slices.Sort(list)
		return slices.Compact(list)
	}
	until(t, "all is read", func() bool { return len(all()) == 400 })
	restart()
	ctx := deadline(t, time.Minute)
	p, err := ownClient(t, at).NewProducer(clientlib.ProducerConfig{})
	for i := range 100 {
		r := &clientlib.Message{Topic: topic, Partition: new(int32(i) % 4), Value: fmt.Append(nil, "later ", i)}
		err = errors.Join(err, p.Produce(ctx, r, nil))
	}
	if err := errors.Join(err, p.Flush(ctx)); err != nil {
		t.Fatal(err)
	}
	until(t, "what came later is read", func() bool { return len(all()) == 500 })
	for _, m := range members {
		m.leave()
	}
	offsets, err := ownClient(t, at).Admin().GroupOffsets(ctx, cfg.ID)
	if err != nil || len(offsets) != 4 || slices.ContainsFunc(offsets,
		func(o clientlib.CommitOffset) bool { return o.Offset != 125 }) {
		t.Errorf("committed offsets: %+v, %v", offsets, err)
	}
}
