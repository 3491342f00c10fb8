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

// testCloseDuringJoin closes a member at various points while it joins. Later members must not be blocked by it. The
// session timeout is longer than the test, so an expiring session cannot hide a failure.
func testCloseDuringJoin(t *testing.T, address string) {
	topic := createFilledTopic(t, address, "early", 2, 10)
	cfg := clientlib.GroupConfig{ID: "of-" + topic, Topics: []string{topic}, SessionTimeout: 20 * time.Minute}
	for i := range 12 {
		g, err := newClientlibClient(t, address).Group(cfg)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Duration(i)*500*time.Microsecond)
		_, err = g.Poll(ctx)
		cancel()
		if closeErr := g.Close(deadline(t, time.Minute)); closeErr != nil ||
			err != nil && !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err, closeErr)
		}
	}
	m := joinGroup(t, address, cfg)
	until(t, "a member joins", func() bool { return len(m.g.Assignment()) == 2 })
	m.leave()
}

// testMemberCrash checks that when a member disappears without leaving, the others take over after its session expires,
// and resume from its commits.
func testMemberCrash(t *testing.T, address string) {
	topic := createFilledTopic(t, address, "crash", 4, 40)
	cfg := clientlib.GroupConfig{ID: "of-" + topic, Topics: []string{topic}, SessionTimeout: 6 * time.Second,
		AutoCommit: time.Hour}
	crashingClient := newClientlibClient(t, address)
	first := joinGroupWithClient(t, crashingClient, cfg)
	until(t, "all is read", func() bool { return len(first.values()) == 40 })
	second := joinGroup(t, address, cfg)
	until(t, "both have half", func() bool { return len(first.g.Assignment()) == 2 && len(second.g.Assignment()) == 2 })
	first.cancel()
	<-first.stopped
	crashingClient.Close()
	readBeforeCrash := append(second.values(), first.values()...)
	until(t, "the other has all", func() bool { return len(second.g.Assignment()) == 4 })
	second.leave()
	if again := second.values(); len(readBeforeCrash) != 40 || len(again) != 0 {
		t.Errorf("read %d of 40 records, and reread %v although all were committed", len(readBeforeCrash), again)
	}
}

// testCoordinatorRestart checks that members continue without losing records after the coordinator is killed and
// restarted.
func testCoordinatorRestart(t *testing.T, address string, restart func()) {
	topic := createFilledTopic(t, address, "restart", 4, 400)
	cfg := clientlib.GroupConfig{ID: "of-" + topic, Topics: []string{topic},
		Assignors: []proto.Assignor{proto.AssignCooperativeSticky}}
	members := []*clientlibMember{joinGroup(t, address, cfg), joinGroup(t, address, cfg)}
	all := func() []string {
		list := append(members[0].values(), members[1].values()...)
		slices.Sort(list)
		return slices.Compact(list)
	}
	until(t, "all is read", func() bool { return len(all()) == 400 })
	restart()
	ctx := deadline(t, time.Minute)
	p, err := newClientlibClient(t, address).NewProducer(clientlib.ProducerConfig{})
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
	offsets, err := newClientlibClient(t, address).Admin().GroupOffsets(ctx, cfg.ID)
	if err != nil || len(offsets) != 4 || slices.ContainsFunc(offsets,
		func(o clientlib.CommitOffset) bool { return o.Offset != 125 }) {
		t.Errorf("committed offsets: %+v, %v", offsets, err)
	}
}
