// Package kits has each fault of the test broker as clients of other makes see it: franz-go here,
// the others in the files beside this one, which scripts/testkits-check runs with the kits.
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

// scene is a broker, and a producer without idempotence that has sold a.
type scene struct {
	*odradektest.Broker
	t         *testing.T
	shop      *kgo.Client
	throttled atomic.Int64
}

func (s *scene) OnBrokerThrottle(_ kgo.BrokerMetadata, d time.Duration, _ bool) {
	s.throttled.Add(int64(d))
}

// play runs a test on a fake clock, so that the client's own timeouts cost nothing.
func play(t *testing.T, name string, nodes int, run func(*scene)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := &scene{t: t, Broker: odradektest.Start(t, odradektest.Nodes(nodes), odradektest.Topic("orders", 1))}
			s.shop = s.client(kgo.DisableIdempotentWrite(), kgo.WithHooks(s))
			s.check(s.sell("a"))
			run(s)
		})
	})
}

func (s *scene) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *scene) client(options ...kgo.Opt) *kgo.Client {
	c, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.Addrs()...), kgo.Dialer(s.Dial), kgo.ClientID("till"))...)
	s.check(err)
	s.t.Cleanup(c.Close)
	return c
}

func (s *scene) limit() context.Context {
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Minute)
	s.t.Cleanup(cancel)
	return ctx
}

func (s *scene) sell(value string) error {
	return s.shop.ProduceSync(s.limit(), &kgo.Record{Topic: "orders", Value: []byte(value)}).FirstErr()
}

func (s *scene) holds(want string) {
	s.t.Helper()
	got := ""
	for _, r := range s.Records("orders") {
		got += string(r.Value)
	}
	if got != want {
		s.t.Fatalf("the topic holds %q, want %q", got, want)
	}
}

func (s *scene) join() *kgo.Client {
	member := s.client(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	s.readsA(member)
	return member
}

func (s *scene) readsA(member *kgo.Client) {
	for ctx := s.limit(); member.PollFetches(ctx).NumRecords() == 0; {
		s.check(ctx.Err())
	}
}

func TestProducer(t *testing.T) {
	once := func(s *scene) odradektest.Selector { return s.On(odradektest.Produce).Topic("orders").Once() }
	for name, c := range map[string]struct { // any order: each by itself
		fault func(*scene)
		want  string
	}{
		"Error":       {func(s *scene) { once(s).Error("NOT_LEADER_OR_FOLLOWER") }, "ab"},
		"Close":       {func(s *scene) { once(s).Close() }, "ab"},
		"LoseRequest": {func(s *scene) { once(s).LoseRequest() }, "ab"},
		"LoseAnswer":  {func(s *scene) { once(s).LoseAnswer() }, "abb"},
		"Delay":       {func(s *scene) { once(s).Delay(time.Minute) }, "abb"},
		"Kill":        {func(s *scene) { s.Kill(1); s.Start(1) }, "ab"},
		"Stop":        {func(s *scene) { s.Stop(1); s.Start(1) }, "ab"},
		"PowerOff":    {func(s *scene) { s.PowerOff(1); s.Start(1) }, "b"},
	} {
		play(t, name, 1, func(s *scene) {
			c.fault(s)
			s.check(s.sell("b"))
			s.holds(c.want)
		})
	}
	play(t, "an error is told", 1, func(s *scene) {
		once(s).Error("INVALID_RECORD")
		if err := s.sell("b"); !errors.Is(err, kerr.InvalidRecord) {
			s.t.Error(err)
		}
		s.holds("a")
	})
	play(t, "Throttle", 1, func(s *scene) {
		once(s).Throttle(time.Second)
		if s.check(s.sell("b")); s.throttled.Load() != int64(time.Second) {
			s.t.Errorf("throttled for %d ns", s.throttled.Load())
		}
	})
	play(t, "FillDisk", 1, func(s *scene) {
		tries, sold := s.On(odradektest.Produce).Count(), make(chan error, 1)
		s.FillDisk(1)
		go func() { sold <- s.sell("b") }()
		tries.Wait(2)
		s.holds("a")
		s.FreeDisk(1)
		s.check(<-sold)
		s.holds("ab")
	})
}

func TestAnotherLeader(t *testing.T) {
	for name, fault := range map[string]func(s *scene, old int){ // any order: each by itself
		"Kill":       func(s *scene, old int) { s.Kill(old) },
		"MoveLeader": func(s *scene, _ int) { s.MoveLeader("orders", 0) },
		"Cut":        func(s *scene, old int) { s.Cut(old, odradektest.Controller); s.Heal() },
		"Pause":      func(s *scene, old int) { s.Pause(old, 4*time.Second) },
	} {
		play(t, name, 3, func(s *scene) {
			old := s.Leader("orders", 0)
			fault(s, old)
			s.check(s.sell("b"))
			if s.holds("ab"); s.Leader("orders", 0) == old {
				s.t.Error("the leader is the same")
			}
		})
	}
}

func TestMember(t *testing.T) {
	play(t, "Expire", 1, func(s *scene) {
		member := s.join()
		s.Expire("billing", "till")
		s.readsA(member) // once more: it was never committed
	})
	play(t, "Advance", 1, func(s *scene) {
		member := s.join()
		s.Advance(time.Minute)
		s.readsA(member)
	})
	play(t, "a commit fails", 1, func(s *scene) {
		member := s.join()
		s.On(odradektest.OffsetCommit).Group("billing").Once().Error("OFFSET_METADATA_TOO_LARGE")
		if err := member.CommitUncommittedOffsets(s.limit()); !errors.Is(err, kerr.OffsetMetadataTooLarge) {
			s.t.Error(err)
		}
	})
	play(t, "MoveCoordinator", 3, func(s *scene) {
		member := s.join()
		s.On(odradektest.Heartbeat).Node(s.MoveCoordinator("billing")).Count().Wait(1)
		if s.check(member.CommitUncommittedOffsets(s.limit())); s.Committed("billing", "orders", 0) != 1 {
			s.t.Error("nothing is committed")
		}
	})
}
