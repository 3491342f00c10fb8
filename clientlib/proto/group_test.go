package proto

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/errcode"
	"odradek/core/record"
)

// groupModel holds the members of one group, their fake cluster, and what their applications have processed.
type groupModel struct {
	t       rapid.TB
	f       *fakeCluster
	cfg     GroupConfig
	now     int64
	members []*modelMember
	read    map[TopicPartition][]*int // how often each record has been delivered
	seed    uint64
}

// modelMember is a client together with its application.
type modelMember struct {
	model      *groupModel
	c          *Client
	g          *Group
	links      map[LinkID]*fakeLink
	order      []LinkID
	assigned   []TopicPartition // the partitions that the application has, according to its events
	processing []*int           // the delivery counters of the records being processed
	leave      bool             // it is closing, and leaves once everything is revoked
	gone       bool
}

func newGroupModel(t rapid.TB, partitions int32, cfg GroupConfig) *groupModel {
	f := newFakeCluster(2, partitions)
	f.group = newFakeGroup()
	cfg.ID, cfg.Topics = "readers", []string{f.topic}
	return &groupModel{t: t, f: f, cfg: cfg, read: map[TopicPartition][]*int{}}
}

// write appends a batch of one record.
func (w *groupModel) write(partition int32) {
	var b record.Builder
	b.Reset(record.PlainSpec(0))
	b.Append(1, nil, fmt.Append(nil, w.f.parts[partition].end), nil)
	batch, err := b.Build(nil)
	if err != nil {
		w.t.Fatal(err)
	}
	if code, _ := w.f.append(w.f.parts[partition].leader, partition, slices.Clone(batch.Data)); code != errcode.None {
		w.t.Fatal(code)
	}
}

func (w *groupModel) join() *modelMember {
	w.seed++
	m := &modelMember{model: w, c: NewClient(Config{Bootstrap: []string{w.f.address(0)}, Seed: w.seed,
		RequestTimeout: 3 * second}), links: map[LinkID]*fakeLink{}}
	m.g = m.c.NewGroup(w.cfg, m.c.NewConsumer(ConsumerConfig{Reset: ResetEarliest}))
	w.members = append(w.members, m)
	m.poll()
	return m
}

func (m *modelMember) take() {
	fx := m.c.Take()
	for _, id := range fx.Close {
		m.drop(id)
	}
	for _, d := range fx.Dial {
		var port int32
		fmt.Sscanf(d.Address, "b:%d", &port)
		m.links[d.Link], m.order = &fakeLink{broker: port - 9000}, append(m.order, d.Link)
	}
	for _, out := range fx.Write {
		if l := m.links[out.Link]; l != nil {
			l.write(out.Bytes)
		}
	}
}

func (m *modelMember) drop(id LinkID) {
	delete(m.links, id)
	m.order = slices.DeleteFunc(m.order, func(other LinkID) bool { return other == id })
}

func (m *modelMember) cut(id LinkID) {
	m.drop(id)
	m.c.Lost(m.model.now, id, errors.New("cut"))
	m.take()
}

// step makes one step of progress on each link.
func (m *modelMember) step() {
	for _, id := range slices.Clone(m.order) {
		switch l := m.links[id]; {
		case l == nil:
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
		m.take()
	}
}

// poll acts like an application: it handles events, takes one chunk of records, and starts to process it.
func (m *modelMember) poll() {
	m.processing = nil
	m.g.BeginPoll(m.c, m.model.now)
	m.takeEvents()
	if chunk := m.g.consumer.Take(m.c, m.model.now); chunk != nil {
		if chunk.Err != nil {
			m.model.t.Fatal(chunk.Err)
		}
		tp := TopicPartition{chunk.Topic, chunk.Partition}
		if !slices.Contains(m.assigned, tp) {
			m.model.t.Fatalf("%v returned records although it is not assigned", tp)
		}
		records, err := chunk.Records(nil, nil)
		if err != nil {
			m.model.t.Fatal(err)
		}
		for _, r := range records {
			for int(r.Offset) >= len(m.model.read[tp]) {
				m.model.read[tp] = append(m.model.read[tp], new(int))
			}
			*m.model.read[tp][r.Offset]++
			m.processing = append(m.processing, m.model.read[tp][r.Offset])
		}
		m.g.EndPoll(m.model.now)
	}
	m.take()
}

func (m *modelMember) takeEvents() {
	if err := m.g.Failure(); err != nil {
		m.model.t.Fatal(err)
	}
	for e, ok := m.g.TakeEvent(m.c); ok; e, ok = m.g.TakeEvent(m.c) {
		switch e.Kind {
		case Assigned:
			m.assigned = append(m.assigned, e.Partitions...)
		default:
			if left := without(m.assigned, e.Partitions); len(left) != len(m.assigned)-len(e.Partitions) {
				m.model.t.Fatalf("%v was revoked from an application that has %v", e.Partitions, m.assigned)
			} else {
				m.assigned = left
			}
		}
		m.g.Handled(m.c, m.model.now)
		m.take()
	}
	if m.leave && !m.gone && len(m.g.Owned()) == 0 {
		id, _ := m.g.Member()
		m.gone = true
		m.model.f.group.remove(id)
		m.g.Closed(m.c)
	}
}

// checkExclusive checks that no two members known to the coordinator own the same partition.
func (w *groupModel) checkExclusive() {
	owner := map[TopicPartition]string{}
	for _, m := range w.members {
		id, _ := m.g.Member()
		if w.f.group.member(id) == nil {
			continue // the member has expired, but does not know that yet
		}
		for _, tp := range m.assigned {
			if other, owned := owner[tp]; owned {
				w.t.Fatalf("%v is owned by both %s and %s", tp, other, id)
			}
			owner[tp] = id
		}
	}
}

func (w *groupModel) wait(d int64) {
	w.now += d
	w.f.group.now = w.now
	for _, m := range w.members {
		m.c.Tick(w.now)
		m.take()
	}
}

// run polls all members and steps all links until reached returns true.
func (w *groupModel) run(what string, reached func() bool) {
	for range 1000 {
		if reached() {
			return
		}
		for _, m := range w.members {
			m.step()
			m.poll()
		}
		w.checkExclusive()
		w.wait(200 * millisecond)
	}
	for _, m := range w.members {
		id, generation := m.g.Member()
		w.t.Logf("member %s, generation %d: phase %d, assigned %v, events %v, last error %v", id, generation, m.g.phase,
			m.assigned, m.g.events, m.g.lastErr)
	}
	w.t.Fatalf("timed out waiting until %s; the group is %s, generation %d", what, w.f.group.state,
		w.f.group.generation)
}

// balanced reports whether the group is stable, all partitions are assigned, and the members' counts differ by at most
// one.
func (w *groupModel) balanced() bool {
	all, least, most := 0, 1<<30, 0
	for _, m := range w.members {
		if !m.gone {
			all, least, most = all+len(m.assigned), min(least, len(m.assigned)), max(most, len(m.assigned))
		}
	}
	return all == len(w.f.parts) && most-least <= 1 && w.f.group.state == "stable"
}

// missed reports whether any of the records was never processed.
func missed(times []*int) bool {
	return slices.ContainsFunc(times, func(n *int) bool { return *n <= 0 })
}

// done reports whether every record was read, and its offset committed.
func (w *groupModel) done() bool {
	for i, p := range w.f.parts {
		tp := TopicPartition{w.f.topic, int32(i)}
		if int64(len(w.read[tp])) < p.end || missed(w.read[tp]) || w.f.group.offsets[tp] != p.end {
			return false
		}
	}
	return true
}

// TestGroupAgainstModel lets members join, leave, crash and lose connections, while the coordinator moves and returns
// errors. No partition may have two owners, and no committed offset may skip an unprocessed record. After the faults
// stop, all records must be read and the partitions evenly divided.
func TestGroupAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		kinds := [][]Assignor{{AssignRange}, {AssignSticky}, {AssignCooperativeSticky}, {AssignCooperativeSticky}}
		w := newGroupModel(t, rapid.Int32Range(1, 5).Draw(t, "partitions"),
			GroupConfig{Assignors: rapid.SampledFrom(kinds).Draw(t, "assignors"),
				SessionTimeout: 6 * second, HeartbeatInterval: second, MaxPollInterval: 30 * second,
				AutoCommit: second})
		w.join()
		for range rapid.IntRange(20, 200).Draw(t, "acts") {
			w.act(t)
			w.checkExclusive()
			w.checkCommits()
		}
		w.f.group.injected = nil
		w.run("all is read", func() bool { return w.done() && w.balanced() })
	})
}

// checkCommits checks that all records below each committed offset have been processed.
func (w *groupModel) checkCommits() {
	for tp, offset := range w.f.group.offsets {
		if int(offset) > len(w.read[tp]) || missed(w.read[tp][:offset]) {
			w.t.Fatalf("%v is committed up to %d, but the delivery counts are %v", tp, offset, w.read[tp])
		}
	}
}

func (w *groupModel) act(t *rapid.T) {
	m := w.members[rapid.IntRange(0, len(w.members)-1).Draw(t, "member")]
	switch rapid.IntRange(0, 15).Draw(t, "act") {
	case 0, 1:
		w.write(rapid.Int32Range(0, int32(len(w.f.parts))-1).Draw(t, "partition"))
	case 2, 3, 4, 5, 6:
		for range rapid.IntRange(1, 6).Draw(t, "steps") {
			m.step()
		}
	case 7, 8, 9:
		m.poll()
	case 10:
		w.wait(rapid.SampledFrom([]int64{20 * millisecond, 200 * millisecond, 2 * second, 7 * second}).Draw(t, "time"))
	case 11:
		if len(m.order) > 0 {
			m.cut(rapid.SampledFrom(m.order).Draw(t, "link"))
		}
	case 12:
		if len(w.members) < 4 {
			w.join()
		}
	case 13:
		if living := slices.DeleteFunc(slices.Clone(w.members),
			func(o *modelMember) bool { return o.leave }); len(living) > 1 && !m.leave {
			if rapid.Bool().Draw(t, "crash") {
				w.members = slices.DeleteFunc(w.members, func(o *modelMember) bool { return o == m })
				for _, given := range m.processing { // its unfinished work is lost
					*given--
				}
				return
			}
			m.leave = true
			m.g.BeginPoll(m.c, w.now)
			m.g.Close(m.c, w.now)
			m.take()
		}
	case 14:
		w.f.group.broker = 1 - w.f.group.broker
	case 15:
		w.f.group.injected = append(w.f.group.injected,
			rapid.SampledFrom([]errcode.Code{errcode.CoordinatorLoadInProgress, errcode.NotCoordinator,
				errcode.CoordinatorNotAvailable, rebalanceInProgress, illegalGeneration, unknownMemberID}).Draw(t,
				"refusal"))
	}
}
