package proto

import (
	"errors"
	"slices"
	"testing"

	"odradek/core/errcode"
	"odradek/core/record"
)

// smallGroup returns a group with one member that has received one record from each of two partitions, and is still
// processing the second.
func smallGroup(t *testing.T, cfg GroupConfig) (*groupModel, *modelMember) {
	t.Helper()
	cfg.Assignors = append(cfg.Assignors, AssignCooperativeSticky)
	w := newGroupModel(t, 2, cfg)
	w.write(0)
	w.write(1)
	m := w.join()
	w.run("both are read", func() bool {
		return len(w.read[TopicPartition{"t", 0}])+len(w.read[TopicPartition{"t",
			1}]) == 2
	})
	return w, m
}

// passTime advances the clock while the applications do not poll.
func (w *groupModel) passTime(d int64) {
	for until := w.now + d; w.now < until; {
		w.wait(200 * millisecond)
		for _, m := range w.members {
			for range 4 {
				m.step()
			}
		}
	}
}

// TestGroupCommitsOnlyProcessedRecords checks that a record is not committed while the application is processing it,
// however long that takes. The next poll marks it as processed.
func TestGroupCommitsOnlyProcessedRecords(t *testing.T) {
	w, m := smallGroup(t, GroupConfig{AutoCommit: second})
	sum := func() (n int64) {
		for _, offset := range w.f.group.offsets { // any order: a sum
			n += offset
		}
		return n
	}
	if w.passTime(10 * second); sum() != 1 {
		t.Errorf("committed offsets are %v after one of two records was processed", w.f.group.offsets)
	}
	m.poll()
	if w.passTime(2 * second); sum() != 2 {
		t.Errorf("committed offsets are %v after both records were processed", w.f.group.offsets)
	}
}

// TestGroupRebalanceRepeatsNothing checks that, without faults, each record is delivered exactly once across
// rebalances.
func TestGroupRebalanceRepeatsNothing(t *testing.T) {
	for _, a := range []Assignor{AssignRange, AssignSticky, AssignCooperativeSticky} {
		t.Run(a.String(), func(t *testing.T) {
			w := newGroupModel(t, 6, GroupConfig{Assignors: []Assignor{a}, AutoCommit: 3600 * second})
			for round := range 3 {
				w.join()
				for i := range 300 {
					w.write(int32(i % 6))
					for _, m := range w.members {
						m.step()
						m.poll()
					}
					w.checkExclusive()
					w.wait(50 * millisecond)
				}
				w.run("all have their share", w.balanced)
				if len(w.members) != round+1 {
					t.Fatal("a member is missing")
				}
			}
			for tp, times := range w.read {
				for offset, n := range times {
					if *n != 1 {
						t.Errorf("%v offset %d was delivered %d times", tp, offset, *n)
					}
				}
			}
		})
	}
}

// TestGroupLosesPartitionsWithoutCoordinator checks that a member stops consuming if it cannot reach the coordinator
// for a whole session, because other members may own its partitions by then.
func TestGroupLosesPartitionsWithoutCoordinator(t *testing.T) {
	w, m := smallGroup(t, GroupConfig{SessionTimeout: 10 * second})
	for range 60 {
		for _, id := range slices.Clone(m.order) {
			m.cut(id)
		}
		w.wait(200 * millisecond)
	}
	if len(m.g.Owned()) != 0 || len(m.g.consumer.list) != 0 {
		t.Fatalf("the member still owns %v after 12 s without a coordinator", m.g.Owned())
	}
	m.poll()
	if len(m.assigned) != 0 {
		t.Errorf("the application still has %v", m.assigned)
	}
	w.run("the member has rejoined", func() bool { return len(m.assigned) == 2 })
}

// TestGroupLeavesWithoutPolls checks that a member leaves when max.poll.interval.ms expires, and rejoins on its next
// poll.
func TestGroupLeavesWithoutPolls(t *testing.T) {
	w, m := smallGroup(t, GroupConfig{MaxPollInterval: 20 * second})
	if w.passTime(19 * second); len(w.f.group.members) != 1 {
		t.Fatal("the member left too early")
	}
	if w.passTime(3 * second); len(w.f.group.members) != 0 {
		t.Fatal("the member is still in the group after max.poll.interval.ms")
	}
	if w.passTime(20 * second); len(w.f.group.members) != 0 {
		t.Fatal("the member rejoined without a poll")
	}
	w.run("the member has rejoined", func() bool { return len(m.assigned) == 2 && w.f.group.state == "stable" })
}

// commit commits both partitions, and returns the duration and the outcome.
func (m *modelMember) commit(codes ...errcode.Code) (after int64, err error) {
	m.model.f.group.injected = codes
	start := m.model.now
	offsets := []GroupOffset{{TopicPartition: TopicPartition{"t", 0}, Offset: 1, LeaderEpoch: record.NoEpoch},
		{TopicPartition: TopicPartition{"t", 1}, Offset: 1, LeaderEpoch: record.NoEpoch}}
	id := m.g.Commit(m.c, m.model.now, offsets, 5*second)
	for {
		fx := m.c.fx.Done
		for _, d := range fx {
			if d.ID == id {
				return m.model.now - start, d.Err
			}
		}
		m.take()
		m.stepUntilDone()
		if len(m.c.fx.Done) == 0 {
			m.model.now += 10 * millisecond
			m.model.f.group.now = m.model.now
			m.c.Tick(m.model.now)
		}
	}
}

// stepUntilDone steps the links until a Completion is available, and leaves it for the caller.
func (m *modelMember) stepUntilDone() {
	for _, id := range slices.Clone(m.order) {
		l := m.links[id]
		switch {
		case !l.open:
			l.open = true
			m.c.Opened(m.model.now, id)
		case len(l.answers) > 0:
			bytes := l.answers
			l.answers = nil
			m.c.Received(m.model.now, id, bytes)
		case len(l.requests) > 0:
			m.model.f.serve(l)
		}
		if len(m.c.fx.Done) > 0 {
			return
		}
	}
}

// TestGroupCommitErrors checks that retriable errors are retried, also on a new coordinator, and that a loss of
// membership returns ErrLostPartitions.
func TestGroupCommitErrors(t *testing.T) {
	for _, c := range []struct {
		name  string
		codes []errcode.Code
		lost  bool
	}{
		{"well", nil, false},
		{"loading", []errcode.Code{errcode.CoordinatorLoadInProgress}, false},
		{"elsewhere", []errcode.Code{errcode.NotCoordinator, errcode.CoordinatorNotAvailable}, false},
		{"rebalance", []errcode.Code{rebalanceInProgress, rebalanceInProgress}, false},
		{"forgotten", []errcode.Code{unknownMemberID}, true},
		{"another generation", []errcode.Code{illegalGeneration}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			w, m := smallGroup(t, GroupConfig{AutoCommit: -1, HeartbeatInterval: 60 * second,
				SessionTimeout: 120 * second})
			_, err := m.commit(c.codes...)
			if errors.Is(err, ErrLostPartitions) != c.lost || err != nil && !c.lost {
				t.Fatalf("the commit returned %v", err)
			}
			if c.lost {
				w.run("the member has rejoined",
					func() bool { return len(m.assigned) == 2 && w.f.group.state == "stable" })
			} else if w.f.group.offsets[TopicPartition{"t", 0}] != 1 || w.f.group.offsets[TopicPartition{"t", 1}] != 1 {
				t.Errorf("committed offsets: %v", w.f.group.offsets)
			}
		})
	}
	t.Run("never", func(t *testing.T) {
		_, m := smallGroup(t, GroupConfig{AutoCommit: -1, HeartbeatInterval: 60 * second, SessionTimeout: 120 * second})
		after, err := m.commit(slices.Repeat([]errcode.Code{errcode.CoordinatorLoadInProgress}, 1000)...)
		var e *Error
		if !errors.Is(err, ErrTimeout) || !errors.As(err, &e) || e.Broker == "" || e.Topic == "" || after > 6*second {
			t.Errorf("after %d ms: %v", after/millisecond, err)
		}
	})
}

// TestGroupFenced checks that a member whose instance ID was taken returns the error from every poll, and does not
// rejoin.
func TestGroupFenced(t *testing.T) {
	w, m := smallGroup(t, GroupConfig{InstanceID: "a", HeartbeatInterval: second})
	w.f.group.injected = []errcode.Code{fencedInstanceID}
	w.passTime(3 * second)
	for range 2 {
		if err := m.g.Failure(); err == nil || err.Code != fencedInstanceID {
			t.Fatalf("Failure returned %v", err)
		}
	}
	joins := w.f.group.rebalances
	if w.passTime(20 * second); w.f.group.rebalances != joins || len(m.g.Owned()) != 0 {
		t.Error("the fenced member rejoined or kept its partitions")
	}
}

// TestGroupClosesWithItsID checks that a closing member waits for a requested member ID, so that it can release it.
func TestGroupClosesWithItsID(t *testing.T) {
	w := newGroupModel(t, 1, GroupConfig{})
	m := w.join()
	for len(w.f.group.members) == 0 {
		m.step()
	}
	m.g.Close(m.c, w.now)
	if id, _ := m.g.Member(); id != "" || m.g.Released() {
		t.Fatalf("before the response: member ID %q, released %v", id, m.g.Released())
	}
	m.step()
	if id, _ := m.g.Member(); id != w.f.group.members[0].id || !m.g.Released() {
		t.Errorf("after the response: member ID %q, released %v", id, m.g.Released())
	}
}

// TestGroupCommitDuringJoin covers a commit that is rejected for its generation. During JoinGroup or SyncGroup the
// current generation is unknown, so the commit is retried and the member keeps its partitions. In a stable group, it
// has lost them.
func TestGroupCommitDuringJoin(t *testing.T) {
	for _, phase := range []groupPhase{groupOutside, groupAssigning, groupSyncing, groupStable} {
		g := &Group{generation: 1, phase: phase}
		for _, code := range []errcode.Code{illegalGeneration, unknownMemberID} {
			if again := g.shouldRetry(&groupCommit{generation: 1}, code); again != (phase != groupStable) {
				t.Errorf("phase %d, error %v: retried = %t", phase, code, again)
			}
		}
	}
}
