package leader

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"odradek/internal/testkit/explore"
	"odradek/internal/testkit/need"
)

// transactionCase is one search. Its actors are in exhaustivebrokers_test.go and exhaustiveproducer_test.go.
type transactionCase struct {
	name       string
	version    int16 // transaction.version
	firstEpoch int16
	// keepsEpoch makes a producer of version 1 keep its epoch after a transaction, as clients do. A late message can
	// then affect the next transaction (KIP-890), so the search does not require atomicity.
	keepsEpoch bool
}

// TestExhaustiveTransactions requires that a read_committed consumer sees all or none of a transaction, and no record
// twice. It also requires that timers alone end every transaction. It joins the coordinator, the leaders of two
// partitions, and a producer that commits or aborts two transactions. A fault is a delayed or repeated message or
// commit of the coordinator's log, a timeout on a broker, a new coordinator, or a second producer with the same ID.
func TestExhaustiveTransactions(t *testing.T) {
	for _, c := range []transactionCase{
		{name: "version 2", version: 2},
		{name: "version 2, last epochs", version: 2, firstEpoch: math.MaxInt16 - 1},
		{name: "version 1", version: 1},
		{name: "version 1, one epoch", version: 1, keepsEpoch: true},
	} {
		t.Run(c.name, func(t *testing.T) { c.search(t, need.Count(1, 2), "ab", "cd") })
		t.Run(c.name+", one record", func(t *testing.T) {
			need.Slow(t)
			c.search(t, 2, "a")
		})
	}
}

type transactionState struct {
	coordinator *explore.Component[*coordinatorActor, message]
	leaders     [2]*explore.Component[*leaderActor, message]
	producers   [2]*explore.Component[*producerActor, message]
	net         explore.Network[message]
}

// search runs the given transactions. Each character is the value of one record.
func (c transactionCase) search(t *testing.T, faults int, transactions ...string) {
	s := transactionState{coordinator: explore.NewComponent(coordinatorBuilder(t, &c))}
	for i, values := range [][]string{transactions, {"x"}} {
		s.leaders[i] = explore.NewComponent(func() *leaderActor { return newLeaderActor(t, int32(i)) })
		s.producers[i] = explore.NewComponent(func() *producerActor {
			return &producerActor{self: firstProducer + address(i), of: &c, transactions: values}
		})
	}
	s.net.Faults = faults
	s.deliver(&message{to: firstProducer, event: start})
	explore.Search[transactionState]{Start: s, Steps: transactionState.steps, Check: c.check}.Run(t)
}

// events holds the interned message for each actor and event.
var events = func() (all [addresses][eventKinds]*message) {
	for to := range addresses {
		for e := range eventKinds {
			all[to][e] = &message{to: to, event: e}
		}
	}
	return all
}()

func (s transactionState) steps(step explore.Step[transactionState]) {
	type state = transactionState
	explore.Deliveries(s, step, func(s *state) *explore.Network[message] { return &s.net }, (*state).deliver)
	if !s.net.Idle() {
		return
	}
	offer := func(possible bool, cost int, to address, e event) {
		if m := events[to][e]; possible && cost <= s.net.Faults {
			step(func(s *state) { s.net.Faults -= cost; s.deliver(m) }, m)
		}
	}
	for i, producer := range s.producers {
		p := producer.Actor
		offer(p.phase == unstarted, 1, p.self, start)
		offer(p.phase == ready && p.current < len(p.transactions) && p.written < len(p.transactions[p.current]), 0,
			p.self, write)
		offer(p.phase == ready && p.written > 0, 0, p.self, commit)
		offer(p.phase == ready && p.written > 0, 0, p.self, abort)
		offer(p.phase == backingOff, 0, p.self, resend)
		offer(p.phase == waiting, 0, p.self, timeout) // an earlier fault has delayed the response
		offer(p.phase == waiting, 1, p.self, resend)
		offer(s.leaders[i].Actor.waits(), 1, firstLeader+address(i), timeout)
	}
	offer(len(s.coordinator.Actor.timers)+len(s.coordinator.Actor.calls) > 0, 1, theCoordinator, timeout)
	offer(true, 1, theCoordinator, failover)
	offer(s.coordinator.Actor.committed < len(s.coordinator.Actor.log), 1, theCoordinator, lossyFailover)
}

func (s *transactionState) deliver(m *message) {
	var sent []*message
	switch {
	case m.to == theCoordinator:
		s.coordinator, sent = s.coordinator.Receive(m)
	case m.to < firstProducer:
		s.leaders[m.to-firstLeader], sent = s.leaders[m.to-firstLeader].Receive(m)
	default:
		s.producers[m.to-firstProducer], sent = s.producers[m.to-firstProducer].Receive(m)
	}
	s.net.Send(sent...)
}

// check reads the partitions now, and again after the producers have stopped and the timers have run. The delayed
// messages arrive only after that, when they can do the most harm.
func (c transactionCase) check(s transactionState) error {
	if err := c.checkVisible(&s, false); err != nil || !s.net.Idle() {
		return err
	}
	toBrokers := func(m *message) {
		if m.to < firstProducer {
			s.deliver(m)
		}
	}
	for _, when := range []string{"after the timeouts", "after the late messages and more timeouts"} {
		s.deliver(events[theCoordinator][logCommitted])
		for range 3 {
			for to := range firstProducer {
				s.net.Flush(toBrokers)
				s.deliver(events[to][timeout])
			}
		}
		s.net.Flush(toBrokers)
		if err := c.checkVisible(&s, true); err != nil {
			return fmt.Errorf("%s, %w:\n%v", when, err, s)
		}
		s.net.Release()
	}
	return nil
}

func (c transactionCase) checkVisible(s *transactionState, ended bool) error {
	var visible string
	for i, l := range s.leaders {
		view := l.Actor.consume()
		if visible += view.values; ended && view.blocked {
			return fmt.Errorf("a transaction hangs in partition %d", i)
		}
	}
	if ended && s.coordinator.Actor.unfinished() {
		return fmt.Errorf("the coordinator has not completed the transaction")
	}
	for i, value := range visible {
		if strings.ContainsRune(visible[:i], value) {
			return fmt.Errorf("a consumer reads %c twice", value)
		}
	}
	if c.keepsEpoch {
		return nil
	}
	asked := ""
	for _, producer := range s.producers {
		p := producer.Actor
		for i, values := range p.commits {
			asked += values
			some, all := strings.ContainsAny(visible, values), strings.Trim(values, visible) == ""
			if ended && !all && (some || slices.Contains(p.confirmed, i)) {
				return fmt.Errorf("a consumer reads %q, which lacks records of the transaction %q", visible, values)
			}
		}
	}
	if extra := strings.Trim(visible, asked); extra != "" {
		return fmt.Errorf("a consumer reads %c, which no producer has committed", extra[0])
	}
	return nil
}

func (s transactionState) String() string {
	return fmt.Sprintf("logs %v and %v; %s", s.leaders[0].Actor.log, s.leaders[1].Actor.log,
		strings.TrimSpace(string(s.coordinator.Actor.shard.AppendStored(nil))))
}
