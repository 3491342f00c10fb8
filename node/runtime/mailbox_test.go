package runtime

import (
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"odradek/core/api"
	"odradek/core/contract"
)

// Completions go before requests; a Timeout never goes before a request that was there before it.
func TestMailboxLanes(t *testing.T) {
	var m mailbox
	var got []contract.EventKind
	m.init(func(events []contract.Event) {
		if len(got) == 0 { // all of these come during the first turn
			for _, k := range []contract.EventKind{contract.EvRequest, contract.EvWritten, contract.EvTimeout, contract.EvConnClosed, contract.EvRequest, contract.EvSpace, contract.EvDurable} {
				if !m.submit([]contract.Event{{Kind: k}}) {
					t.Error("refused")
				}
			}
		}
		for i := range events {
			got = append(got, events[i].Kind)
		}
	})
	m.submit([]contract.Event{{Kind: contract.EvBoot}})
	want := []contract.EventKind{contract.EvBoot, contract.EvWritten, contract.EvSpace, contract.EvDurable, contract.EvRequest, contract.EvTimeout, contract.EvConnClosed, contract.EvRequest}
	if !slices.Equal(got, want) {
		t.Errorf("stepped %v, want %v", got, want)
	}
}

// Every event is stepped once, in the order of its submitter and lane, one turn at a time; close waits for the last of them.
func TestMailboxConcurrent(t *testing.T) {
	const submitters, each = 8, 4000
	var m mailbox
	var busy atomic.Int32
	got := map[contract.ConnID]map[contract.EventKind][]int64{}
	taken := 0
	m.init(func(events []contract.Event) {
		if busy.Add(1) != 1 {
			t.Error("two turns at once")
		}
		if len(events) == 0 || len(events) > turnEvents {
			t.Errorf("a turn of %d events", len(events))
		}
		for _, ev := range events {
			if got[ev.Conn] == nil {
				got[ev.Conn] = map[contract.EventKind][]int64{}
			}
			got[ev.Conn][ev.Kind] = append(got[ev.Conn][ev.Kind], ev.Free)
			taken++
		}
		busy.Add(-1)
	})
	var group sync.WaitGroup
	accepted := make([]int, submitters)
	for s := range submitters {
		group.Go(func() {
			rng := rand.New(rand.NewPCG(1, uint64(s)))
			for i := 0; i < each; {
				var events []contract.Event
				kind := []contract.EventKind{contract.EvRequest, contract.EvWritten}[rng.IntN(2)]
				for range 1 + rng.IntN(5) {
					events = append(events, contract.Event{Kind: kind, Conn: contract.ConnID(s), Free: int64(i)})
					i++
				}
				if !m.submit(events) {
					return // closed: so are all later ones
				}
				accepted[s] += len(events)
				if s == 0 && i > each/2 {
					go m.close()
				}
			}
		})
	}
	group.Wait()
	m.close()
	sum := 0
	for s, n := range accepted {
		sum += n
		count := 0
		for kind, numbers := range got[contract.ConnID(s)] {
			count += len(numbers)
			if !slices.IsSorted(numbers) || len(slices.Compact(slices.Clone(numbers))) != len(numbers) {
				t.Errorf("submitter %d: events of kind %d out of order or twice", s, kind)
			}
		}
		if count != n {
			t.Errorf("submitter %d: %d events stepped of %d", s, count, n)
		}
	}
	if taken != sum || sum < each/2 {
		t.Errorf("%d events stepped, %d accepted", taken, sum)
	}
	if m.submit([]contract.Event{{Kind: contract.EvSpace}}) {
		t.Error("a closed mailbox takes events")
	}
}

// Whoever brings an event is not kept for as long as others bring more.
func TestMailboxHandsOn(t *testing.T) {
	var m mailbox
	var enough atomic.Bool
	m.init(func([]contract.Event) {
		if !enough.Load() {
			m.submit([]contract.Event{{Kind: contract.EvRequest}})
		}
	})
	returned := make(chan struct{})
	go func() {
		m.submit([]contract.Event{{Kind: contract.EvDurable}})
		close(returned)
	}()
	select {
	case <-returned:
	case <-time.After(time.Minute):
		t.Error("still attending after a minute")
	}
	enough.Store(true)
	m.close()
}

// close returns when the last turn has ended, and what was accepted before is stepped.
func TestMailboxCloseWaits(t *testing.T) {
	var m mailbox
	var stepped atomic.Int32
	entered, leave := make(chan struct{}, 2), make(chan struct{})
	m.init(func(events []contract.Event) {
		entered <- struct{}{}
		<-leave
		stepped.Add(int32(len(events)))
	})
	go m.submit([]contract.Event{{Kind: contract.EvSpace}})
	<-entered
	m.submit([]contract.Event{{Kind: contract.EvSpace}})
	closed := make(chan struct{})
	go func() {
		m.close()
		close(closed)
	}()
	eventually(t, "refusal", func() bool {
		m.mu.Lock()
		defer m.mu.Unlock()
		return m.closed
	})
	select {
	case <-closed:
		t.Error("closed in the middle of a turn")
	case <-time.After(20 * time.Millisecond):
	}
	close(leave)
	<-closed
	if n := stepped.Load(); n != 2 {
		t.Errorf("%d events stepped before close returned, want 2", n)
	}
}

// lane against a plain slice.
func TestLane(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 0))
	var l lane
	var plain []contract.Event
	var next contract.JobID
	for range 20_000 {
		for range rng.IntN(2 + 40*rng.IntN(2)) {
			next++
			ev := contract.Event{Job: next}
			l.push(&ev)
			plain = append(plain, ev)
		}
		n := rng.IntN(64)
		got := l.move(nil, n)
		n = min(n, len(plain))
		if !slices.Equal(got, plain[:n]) {
			t.Fatalf("moved %v, want %v", got, plain[:n])
		}
		plain = plain[n:]
		if len(l.events)-l.head != len(plain) {
			t.Fatalf("%d left, want %d", len(l.events)-l.head, len(plain))
		}
	}
	for range 2 * laneKept {
		l.push(&contract.Event{})
	}
	l.move(nil, len(l.events))
	if cap(l.events) > laneKept {
		t.Errorf("room for %d events is kept by an empty lane", cap(l.events))
	}
}

// A backlog of ten seconds delays neither the heartbeats of other nodes nor the timers that send this node's.
func TestMailboxReservesStepsForTheCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m mailbox
		client := contract.Event{Kind: contract.EvRequest, Request: &contract.Request{Conn: 1, Key: api.Fetch}}
		node := contract.Event{Kind: contract.EvRequest,
			Request: &contract.Request{Conn: 2, Key: api.BrokerHeartbeat, FromNode: true}}
		timeout, closed := contract.Event{Kind: contract.EvTimeout}, contract.Event{Kind: contract.EvConnClosed}
		m.put(slices.Repeat([]contract.Event{node}, 99))
		m.put([]contract.Event{closed})
		m.put(slices.Repeat([]contract.Event{client}, 10_000))
		m.put([]contract.Event{timeout, node})
		var order []contract.Event
		for batch := m.take(turnEvents); len(batch) > 0; batch = m.take(turnEvents) {
			order = append(order, batch...)
			time.Sleep(turnEvents * time.Millisecond) // simulated
		}
		if at := slices.Index(order, client); len(order) != 10_102 || at >= turnEvents {
			t.Errorf("%d steps, and the first for a client is number %d", len(order), at)
		}
		for _, ev := range []contract.Event{timeout, closed} {
			if at := slices.Index(order, ev); at > 5*turnEvents || slices.Contains(order[at:], node) {
				t.Errorf("%v is step %d, want it soon after the last heartbeat", ev.Kind, at)
			}
		}
	})
}
