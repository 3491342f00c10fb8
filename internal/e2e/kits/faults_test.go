// Package kits tests each fault of the test broker as third-party clients see it. This file uses franz-go. The other
// files in this directory use the Java, Python and Node.js test kits, and scripts/testkits-check runs them.
package kits

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/clientlib/odradektest"
)

// fixture is a broker, and a producer without idempotence that has written the record "a".
type fixture struct {
	*odradektest.Broker
	t         *testing.T
	producer  *kgo.Client
	throttled atomic.Int64
}

func (s *fixture) OnBrokerThrottle(_ kgo.BrokerMetadata, d time.Duration, _ bool) {
	s.throttled.Add(int64(d))
}

// runCase runs a subtest on a fake clock, so that the client's timeouts take no real time.
func runCase(t *testing.T, name string, nodes int, run func(*fixture)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := &fixture{t: t, Broker: odradektest.Start(t, odradektest.Nodes(nodes), odradektest.Topic("orders", 1))}
			s.producer = s.client(kgo.DisableIdempotentWrite(), kgo.WithHooks(s))
			s.check(s.produce("a"))
			run(s)
		})
	})
}

func (s *fixture) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *fixture) client(options ...kgo.Opt) *kgo.Client {
	c, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.Addrs()...), kgo.Dialer(s.Dial), kgo.ClientID("till"))...)
	s.check(err)
	s.t.Cleanup(c.Close)
	return c
}

func (s *fixture) timeoutContext() context.Context {
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Minute)
	s.t.Cleanup(cancel)
	return ctx
}

func (s *fixture) produce(value string) error {
	return s.producer.ProduceSync(s.timeoutContext(), &kgo.Record{Topic: "orders", Value: []byte(value)}).FirstErr()
}

func (s *fixture) wantTopic(want string) {
	s.t.Helper()
	got := ""
	for _, r := range s.Records("orders") {
		got += string(r.Value)
	}
	if got != want {
		s.t.Fatalf("the topic holds %q, want %q", got, want)
	}
}

func (s *fixture) join() *kgo.Client {
	member := s.client(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	s.readsA(member)
	return member
}

func (s *fixture) readsA(member *kgo.Client) {
	for ctx := s.timeoutContext(); member.PollFetches(ctx).NumRecords() == 0; {
		s.check(ctx.Err())
	}
}

func TestProducer(t *testing.T) {
	once := func(s *fixture) odradektest.Selector { return s.On(odradektest.Produce).Topic("orders").Once() }
	for name, c := range map[string]struct { // any order: independent
		fault func(*fixture)
		want  string
	}{
		"Error":       {func(s *fixture) { once(s).Error("NOT_LEADER_OR_FOLLOWER") }, "ab"},
		"Close":       {func(s *fixture) { once(s).Close() }, "ab"},
		"LoseRequest": {func(s *fixture) { once(s).LoseRequest() }, "ab"},
		"LoseAnswer":  {func(s *fixture) { once(s).LoseAnswer() }, "abb"},
		"Delay":       {func(s *fixture) { once(s).Delay(time.Minute) }, "abb"},
		"Kill":        {func(s *fixture) { s.Kill(1); s.Start(1) }, "ab"},
		"Stop":        {func(s *fixture) { s.Stop(1); s.Start(1) }, "ab"},
		"PowerOff":    {func(s *fixture) { s.PowerOff(1); s.Start(1) }, "b"},
	} {
		runCase(t, name, 1, func(s *fixture) {
			c.fault(s)
			s.check(s.produce("b"))
			s.wantTopic(c.want)
		})
	}
	runCase(t, "an error is returned", 1, func(s *fixture) {
		once(s).Error("INVALID_RECORD")
		if err := s.produce("b"); !errors.Is(err, kerr.InvalidRecord) {
			s.t.Error(err)
		}
		s.wantTopic("a")
	})
	runCase(t, "Throttle", 1, func(s *fixture) {
		once(s).Throttle(time.Second)
		if s.check(s.produce("b")); s.throttled.Load() != int64(time.Second) {
			s.t.Errorf("throttled for %d ns", s.throttled.Load())
		}
	})
	runCase(t, "FillDisk", 1, func(s *fixture) {
		tries, produced := s.On(odradektest.Produce).Count(), make(chan error, 1)
		s.FillDisk(1)
		go func() { produced <- s.produce("b") }()
		tries.Wait(2)
		s.wantTopic("a")
		s.FreeDisk(1)
		s.check(<-produced)
		s.wantTopic("ab")
	})
}

func TestAnotherLeader(t *testing.T) {
	for name, fault := range map[string]func(s *fixture, old int){ // any order: independent
		"Kill":       func(s *fixture, old int) { s.Kill(old) },
		"MoveLeader": func(s *fixture, _ int) { s.MoveLeader("orders", 0) },
		"Cut":        func(s *fixture, old int) { s.Cut(old, odradektest.Controller); s.Heal() },
		"Pause":      func(s *fixture, old int) { s.Pause(old, 4*time.Second) },
	} {
		runCase(t, name, 3, func(s *fixture) {
			old := s.Leader("orders", 0)
			fault(s, old)
			s.check(s.produce("b"))
			if s.wantTopic("ab"); s.Leader("orders", 0) == old {
				s.t.Error("the leader did not change")
			}
		})
	}
}

func TestMember(t *testing.T) {
	runCase(t, "Expire", 1, func(s *fixture) {
		member := s.join()
		s.Expire("billing", "till")
		s.readsA(member) // delivered again, because it was never committed
	})
	runCase(t, "Advance", 1, func(s *fixture) {
		member := s.join()
		s.Advance(time.Minute)
		s.readsA(member)
	})
	runCase(t, "a commit fails", 1, func(s *fixture) {
		member := s.join()
		s.On(odradektest.OffsetCommit).Group("billing").Once().Error("OFFSET_METADATA_TOO_LARGE")
		if err := member.CommitUncommittedOffsets(s.timeoutContext()); !errors.Is(err, kerr.OffsetMetadataTooLarge) {
			s.t.Error(err)
		}
	})
	runCase(t, "MoveCoordinator", 3, func(s *fixture) {
		member := s.join()
		s.On(odradektest.Heartbeat).Node(s.MoveCoordinator("billing")).Count().Wait(1)
		if s.check(member.CommitUncommittedOffsets(s.timeoutContext())); s.Committed("billing", "orders", 0) != 1 {
			s.t.Error("the offset was not committed")
		}
	})
}
