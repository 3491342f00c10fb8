package partition

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/core/record"
	"odradek/internal/testkit/explore"
	"odradek/internal/testkit/need"
)

// replicationCase is one search. Its actors are in exhaustiveactors_test.go.
type replicationCase struct {
	name     string
	replicas []int32
	minISR   int32
	fsync    bool
	fenced   record.NodeID // a broker that starts fenced, or 0
	faults   int
	change   *message // an operator's request, which may arrive at any time
}

// TestExhaustiveReplication requires that no acknowledged record is lost, and that the partition recovers when the
// faults end. It joins the controller and three brokers, and writes two records. A fault is a delayed or repeated
// message or disk sync, a fenced broker, a crash, a lag timeout or a timeout of AlterPartition. Each case states its
// number of faults, and the short form allows one.
func TestExhaustiveReplication(t *testing.T) {
	for _, c := range []replicationCase{
		{name: "fsync", replicas: []int32{1, 2, 3}, minISR: 2, fsync: true, faults: 2},
		{name: "no fsync", replicas: []int32{1, 2, 3}, minISR: 2, faults: 2},
		{name: "one broker fenced", replicas: []int32{1, 2, 3}, minISR: 2, fsync: true, fenced: 3, faults: 2},
		{name: "two replicas", replicas: []int32{1, 2}, minISR: 1, fsync: true, faults: need.Count(2, 3)},
		{name: "reassignment", replicas: []int32{1, 2}, minISR: 2, fsync: true, faults: need.Count(1, 2),
			change: &message{kind: reassign}},
		{name: "enabling fsync", replicas: []int32{1, 2}, minISR: 2, faults: need.Count(1, 2),
			change: &message{kind: enableFsync}},
	} {
		if need.IsShort() {
			c.faults = 1
		}
		t.Run(c.name, c.search)
	}
}

type replicationState struct {
	controller *explore.Component[*controllerActor, message]
	brokers    [4]*explore.Component[*brokerActor, message] // by ID
	net        explore.Network[message]
	change     *message
	produced   int
	losses     int32  // the crashes that have lost committed records
	committed  string // one letter for each record that a producer or a consumer has seen as committed
}

func (c replicationCase) search(t *testing.T) {
	s := replicationState{controller: explore.NewComponent(controllerBuilder(t, &c)), change: c.change}
	for id := range record.NodeID(3) {
		s.brokers[id+1] = explore.NewComponent(func() *brokerActor { return newBrokerActor(id+1, c.minISR) })
		s.send(message{kind: register, from: id + 1})
	}
	if s.heal(); c.fenced != 0 {
		s.send(message{kind: fence, from: c.fenced})
	}
	s.net.Faults = c.faults
	explore.Search[replicationState]{Start: s, Steps: c.steps, Check: c.check}.Run(t)
}

func (c replicationCase) steps(s replicationState, step explore.Step[replicationState]) {
	type state = replicationState
	if s.losses >= c.minISR {
		return // no guarantee remains
	}
	explore.Deliveries(s, step, func(s *state) *explore.Network[message] { return &s.net }, (*state).deliver)
	if !s.net.Idle() {
		return
	}
	offer := func(cost int, m message) {
		if cost <= s.net.Faults {
			step(func(s *state) { s.net.Faults -= cost; s.send(m) }, &m)
		}
	}
	if s.change != nil {
		step(func(s *state) { s.deliver(s.change); s.change = nil }, s.change)
	}
	for id := record.NodeID(1); id <= 3; id++ {
		b := s.brokers[id].Actor
		if b.Leading() && s.produced < 2 {
			step(func(s *state) {
				s.produced++
				s.send(message{kind: produce, to: id, entries: []entry{{value: 'a' + byte(s.produced-1)}}})
			}, "produce to", id)
		}
		if s.controller.Actor.metadata.fenced[id] {
			offer(0, message{kind: unfence, from: id})
		} else {
			offer(1, message{kind: fence, from: id})
		}
		if b.Leading() {
			offer(1, message{kind: lagTimeout, to: id})
		}
		if b.proposal != nil {
			offer(1, message{kind: retry, to: id})
		}
		if s.net.Faults > 0 {
			step(func(s *state) { s.crash(id) }, "crash", id)
		}
	}
}

func (s *replicationState) crash(id record.NodeID) {
	s.net.Faults--
	if b := s.brokers[id].Actor; b.synced < min(len(b.log), len(s.committed)) {
		s.losses++
	}
	s.send(message{kind: crash, to: id})
	s.send(message{kind: register, from: id})
}

// send delivers a message at once.
func (s *replicationState) send(m message) { s.deliver(explore.Intern(m)) }

func (s *replicationState) deliver(m *message) {
	var sent []*message
	if m.to == 0 {
		s.controller, sent = s.controller.Receive(m)
		s.net.Send(sent...)
		return
	}
	s.brokers[m.to], sent = s.brokers[m.to].Receive(m)
	s.net.Send(sent...)
	if shown := s.brokers[m.to].Actor.shown; strings.HasPrefix(shown, s.committed) {
		s.committed = shown
	}
}

// heal ends all faults, and lets the timers retry what has failed.
func (s *replicationState) heal() {
	s.net.Release()
	for range 2 {
		for id := record.NodeID(1); id <= 3; id++ {
			s.net.Flush(s.deliver)
			s.deliver(healing[id][0])
			s.net.Flush(s.deliver)
			s.deliver(healing[id][1])
		}
	}
	s.net.Flush(s.deliver)
}

var healing = func() (steps [4][2]*message) {
	for id := record.NodeID(1); id <= 3; id++ {
		steps[id] = [2]*message{{kind: unfence, from: id}, {kind: retry, to: id}}
	}
	return steps
}()

func (c replicationCase) check(s replicationState) error {
	if s.losses >= c.minISR {
		return nil
	}
	if err := c.checkRecords(&s); err != nil || !s.net.Idle() {
		return err
	}
	s.heal()
	if err := c.checkRecords(&s); err != nil {
		return fmt.Errorf("after the faults, %w:\n%v", err, s)
	}
	p := s.controller.Actor.metadata.partition
	if len(p.Isr) < len(p.Replicas) || p.Moving() || len(p.Unflushed) > 0 {
		return fmt.Errorf("the partition does not recover:\n%v", s)
	}
	for _, id := range p.Replicas {
		if b := s.brokers[id].Actor; b.waiting > 0 || b.shown != s.brokers[p.Leader].Actor.values {
			return fmt.Errorf("broker %d does not commit the leader's log:\n%v", id, s)
		}
	}
	return nil
}

// checkRecords looks one election ahead: each replica that can win a clean election must have the committed records.
func (c replicationCase) checkRecords(s *replicationState) error {
	p := s.controller.Actor.metadata.partition
	for id := record.NodeID(1); id <= 3; id++ {
		b := s.brokers[id].Actor
		kept := b.values
		if c.fsync {
			kept = kept[:b.synced]
		}
		electable := slices.Contains(p.Isr, id) || slices.Contains(p.Elr, id)
		if electable && !strings.HasPrefix(kept, s.committed) {
			return fmt.Errorf("broker %d can lead with %q, but %q is committed", id, kept, s.committed)
		}
		if !strings.HasPrefix(s.committed, b.shown) {
			return fmt.Errorf("broker %d shows %q as committed, and another showed %q", id, b.shown, s.committed)
		}
	}
	return nil
}

func (s replicationState) String() string {
	p := s.controller.Actor.metadata.partition
	text := fmt.Sprintf("leader %d, epoch %d, ISR %v, ELR %v; logs", p.Leader, p.LeaderEpoch, p.Isr, p.Elr)
	for _, b := range s.brokers[1:] {
		text += fmt.Sprintf(" %q", b.Actor.values)
	}
	return text + fmt.Sprintf("; committed %q", s.committed)
}
