package sim

import (
	"flag"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/internal/checks/need"
	"odradek/internal/strange"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
	"odradek/sim/workload"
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

func (s *strangeTalk) Poll(now Time) kmsg.Request {
	if s.busy != nil || *s.left == 0 {
		return nil
	}
	*s.left--
	s.busy, s.since = s.drawer.Request(), now
	return s.busy
}

func (s *strangeTalk) Answered(req kmsg.Request, resp kmsg.Response) {
	s.busy = nil
	s.heard[api.Key(req.Key())]++
	s.drawer.Learn(resp)
}

func (s *strangeTalk) Lost()                      { s.busy = nil }
func (s *strangeTalk) Deadline(Time) (Time, bool) { return 0, false }
func (s *strangeTalk) Unfinished() string         { return "" }

// TestStrangeRequests: requests of every key, valid one by one and strange together, end no node and cost nobody the service, also where the node starts again with what they have left. Each is answered.
func TestStrangeRequests(t *testing.T) {
	first, worlds := uint64(1), need.Count[uint64](4, 12)
	if *strangeWorlds > 0 {
		first, worlds = 1_000_000, uint64(*strangeWorlds)
	}
	shared, heard := cluster.NewCodec(), map[api.Key]int{}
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

func strangeWorld(t *testing.T, shared *cluster.Codec, seed uint64, heard map[api.Key]int) {
	s := newStranger(t, shared)
	left, drawer := 600, strange.New(seed, api.Served)
	var lines []*workload.Line
	for i := range 5 {
		talk := &strangeTalk{drawer: drawer, left: &left, heard: heard, w: s.w}
		lines = append(lines, &workload.Line{W: s.w.Driver, C: s.line.C, Name: fmt.Sprint("stranger ", i), Talk: talk,
			Patient: 1 << 60})
	}
	rng := scenario.Source(seed, scenario.ForClient)
	for rounds := 0; left > 0; rounds++ {
		for _, l := range lines {
			l.Work()
			if busy := l.Talk.(*strangeTalk); busy.busy != nil && s.w.Now-busy.since > strangerPatience {
				t.Fatalf("no answer to %T %+v", busy.busy, busy.busy)
			}
		}
		s.pass(Time(rng.N(uint64(300 * Millisecond))))
		if n := s.w.Nodes[0]; rounds%200 == 199 && n.Serving() {
			n.LosePower()
			n.Down("while strangers talk")
			s.run(func() bool { return s.w.Nodes[0].Serving() })
		}
	}
	s.pass(strangerPatience)
	for _, l := range lines {
		if busy := l.Talk.(*strangeTalk).busy; busy != nil {
			t.Fatalf("no answer to %T %+v", busy, busy)
		}
	}
}

// pass lets the world go on for a while.
func (s *stranger) pass(d Time) {
	s.w.Events = 0
	end := s.w.Now + d
	for s.w.Failure == nil {
		e, ok := s.w.Heap.Pop()
		if !ok {
			break
		}
		if e.At > end {
			s.w.Heap.Push(e)
			break
		}
		s.w.Now = e.At
		s.w.handle(&e)
	}
	s.w.Now = max(s.w.Now, end)
	if f := s.w.Failure; f != nil {
		s.t.Fatalf("%v: %s: %s", f.Outcome, f.Oracle, f.Found)
	}
}
