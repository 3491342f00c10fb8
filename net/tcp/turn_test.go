package tcp

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
)

// A request that names thousands waits for its turn; others are served meanwhile, and it is in the end.
func TestHeavyRequestsTakeTurns(t *testing.T) {
	heavy := new(Turn)
	b, _ := start(t, Config{Heavy: heavy}, 0)
	var seen atomic.Int32
	answer := b.answer
	b.answer = func(req *contract.Request) {
		seen.Add(1)
		answer(req)
	}
	many := metadata().(*kmsg.MetadataRequest)
	for range 50_000 {
		topic := kmsg.NewMetadataRequestTopic()
		name := "a-topic"
		topic.Topic = &name
		many.Topics = append(many.Topics, topic)
	}
	held, release := make(chan struct{}), make(chan struct{})
	go heavy.Do("ANONYMOUS", func() { close(held); <-release })
	<-held
	c, other := dial(t, b.server), dial(t, b.server)
	c.send(1, many)
	for i := range int32(20) {
		other.send(i, metadata())
		if _, _, err := other.receive(metadata()); err != nil {
			t.Fatal(err)
		}
	}
	if n := seen.Load(); n != 20 {
		t.Fatalf("%d requests were served while another held the turn, want 20", n)
	}
	close(release)
	if _, _, err := c.receive(many); err != nil {
		t.Error(err)
	}
}

// Short work gets a quarter of a processor, long work a hundredth, and nobody waits for ever.
func TestRests(t *testing.T) {
	for work, want := range map[time.Duration]time.Duration{100 * time.Microsecond: 300 * time.Microsecond, time.Millisecond: 20 * time.Millisecond,
		5 * time.Millisecond: 495 * time.Millisecond, time.Second: restMax} { // any order: each by itself
		if got := restAfter(work); got != want {
			t.Errorf("after work of %v rests %v, want %v", work, got, want)
		}
	}
}

// Each case starts when the principal "a" has worked for 100 ms, and times a further request of 10 ms.
func TestWhoWaitsForATurn(t *testing.T) {
	const work, ms = 100 * time.Millisecond, time.Millisecond
	for _, c := range []struct {
		name, principal string
		producersFor    time.Duration
		queued          int // further requests of "a"
		closed          bool
		want            time.Duration
	}{
		{name: "an idle broker", principal: "a"},
		{name: "producers have stopped", principal: "a", producersFor: 2 * work, want: 2 * work},
		{name: "producers are active", principal: "a", producersFor: time.Minute, want: 99 * work},
		{name: "the node stops", principal: "a", producersFor: time.Minute, closed: true},
		{name: "another principal rests", principal: "b", producersFor: time.Minute, queued: 20},
		{name: "another principal has a backlog", principal: "b", queued: 20},
	} {
		synctest.Test(t, func(t *testing.T) {
			var turn Turn
			var running sync.WaitGroup
			running.Go(func() {
				for range c.producersFor / (10 * ms) {
					time.Sleep(10 * ms) // simulated, like all times in this test
					turn.noteProduce(time.Now())
				}
			})
			turn.Do("a", func() { time.Sleep(work) })
			for range c.queued {
				running.Go(func() { turn.Do("a", func() { time.Sleep(work) }) })
			}
			if synctest.Wait(); c.closed {
				turn.Close()
			}
			asked := time.Now()
			turn.Do(c.principal, func() {
				if waited := time.Since(asked); waited != c.want {
					t.Errorf("%s: waited %v, want %v", c.name, waited, c.want)
				}
				time.Sleep(10 * ms)
			})
			running.Wait()
		})
	}
}
