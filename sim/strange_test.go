package sim

import (
	"flag"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/internal/strange"
)

var strangeWorlds = flag.Int("strange", 0, "worlds in which strangers talk, from other seeds than the usual ones")

// strangeTalk is a client that sends whatever is valid by itself, one request after another.
type strangeTalk struct {
	drawer *strange.Drawer
	left   *int
	busy   kmsg.Request
	since  Time
	heard  map[api.Key]int
	w      *run
}

func (s *strangeTalk) poll(now Time) kmsg.Request {
	if s.busy != nil || *s.left == 0 {
		return nil
	}
	*s.left--
	s.busy, s.since = s.drawer.Request(), now
	return s.busy
}

func (s *strangeTalk) answered(req kmsg.Request, resp kmsg.Response) {
	s.busy = nil
	s.heard[api.Key(req.Key())]++
	s.drawer.Learn(resp)
}

func (s *strangeTalk) lost()                      { s.busy = nil }
func (s *strangeTalk) deadline(Time) (Time, bool) { return 0, false }
func (s *strangeTalk) unfinished() string         { return "" }

// TestStrangeRequests: requests of every key, valid one by one and strange together, end no node and cost nobody the service, also where the node starts again with what they have left. Each is answered.
func TestStrangeRequests(t *testing.T) {
	first, worlds := uint64(1), uint64(12)
	if testing.Short() {
		worlds = 4
	}
	if *strangeWorlds > 0 {
		first, worlds = 1_000_000, uint64(*strangeWorlds)
	}
	shared, heard := NewCodec(), map[api.Key]int{}
	for seed := first; seed < first+worlds; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { strangeWorld(t, shared, seed, heard) })
	}
	total := 0
	for _, row := range api.Served {
		if total += heard[row.Key]; heard[row.Key] == 0 {
			t.Errorf("no %s is answered", row.Name)
		}
	}
	t.Logf("%d requests are answered", total)
}

func strangeWorld(t *testing.T, shared *Codec, seed uint64, heard map[api.Key]int) {
	s := newStranger(t, shared)
	left, drawer := 600, strange.New(seed, api.Served)
	var lines []*line
	for i := range 5 {
		talk := &strangeTalk{drawer: drawer, left: &left, heard: heard, w: s.w}
		lines = append(lines, &line{w: s.w.Driver, c: s.line.c, name: fmt.Sprint("stranger ", i), talk: talk, patient: 1 << 60})
	}
	rng := source(seed, forClient)
	for rounds := 0; left > 0; rounds++ {
		for _, l := range lines {
			l.work()
			if busy := l.talk.(*strangeTalk); busy.busy != nil && s.w.now-busy.since > strangerPatience {
				t.Fatalf("no answer to %T %+v", busy.busy, busy.busy)
			}
		}
		s.pass(Time(rng.N(uint64(300 * Millisecond))))
		if n := s.w.nodes[0]; rounds%200 == 199 && n.serving() {
			n.losePower()
			n.down("while strangers talk")
			s.run(func() bool { return s.w.nodes[0].serving() })
		}
	}
	s.pass(strangerPatience)
	for _, l := range lines {
		if busy := l.talk.(*strangeTalk).busy; busy != nil {
			t.Fatalf("no answer to %T %+v", busy, busy)
		}
	}
}

// pass lets the world go on for a while.
func (s *stranger) pass(d Time) {
	s.w.events = 0
	end := s.w.now + d
	for s.w.failure == nil {
		e, ok := s.w.heap.pop()
		if !ok {
			break
		}
		if e.at > end {
			s.w.heap.push(e)
			break
		}
		s.w.now = e.at
		s.w.handle(&e)
	}
	s.w.now = max(s.w.now, end)
	if f := s.w.failure; f != nil {
		s.t.Fatalf("%v: %s: %s", f.outcome, f.oracle, f.found)
	}
}
