package explore

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

// arithmetic reaches each number below 100 by adding 1 and doubling.
func arithmetic(check func(int) error) Search[int] {
	return Search[int]{Start: 1, Check: check, Steps: func(_ int, step Step[int]) {
		step(func(n *int) { *n = (*n + 1) % 100 }, "add")
		step(func(n *int) { *n = *n * 2 % 100 }, "double")
	}}
}

func TestSearchVisitsEachStateOnce(t *testing.T) {
	for depth, want := range map[int]int{0: 100, 3: 7} {
		checks := 0
		x := arithmetic(func(int) error { checks++; return nil })
		x.Depth = depth
		if states, _, err := x.visit(); states != want || checks != want || err != nil {
			t.Errorf("depth %d: %d states, %d checks and error %v, want %d states", depth, states, checks, err, want)
		}
	}
}

func TestFailureListsAShortestPath(t *testing.T) {
	for name, fail := range map[string]func() error{
		"error": func() error { return errors.New("ten") }, "panic": func() error { panic("ten") }} {
		_, _, err := arithmetic(func(n int) error {
			if n == 10 {
				return fail()
			}
			return nil
		}).visit()
		if err == nil || !strings.HasSuffix(err.Error(), "\n  1. add\n  2. double\n  3. add\n  4. double\n") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestHashReadsAllData(t *testing.T) {
	type node struct {
		next   *node
		values map[string][]int
	}
	ring := func(values map[string][]int) uint64 {
		n := &node{next: &node{values: values}}
		n.next.next = n
		return Hash(n)
	}
	first := ring(map[string][]int{"a": {1}, "b": {2}})
	if first != ring(map[string][]int{"b": {2}, "a": {1}}) || first == ring(map[string][]int{"a": {2}, "b": {1}}) {
		t.Error("the hash does not depend on the values alone")
	}
}

type recorder struct{ received string }

func (r *recorder) Receive(m *string) []string { r.received += *m; return nil }
func (r *recorder) Key() uint64                { return Hash(r) }

func TestOneFaultDelaysOrRepeatsOneMessage(t *testing.T) {
	type state struct {
		receiver *Component[*recorder, string]
		net      Network[string]
	}
	start := state{NewComponent(func() *recorder { return &recorder{} }), Network[string]{Faults: 1}}
	start.net.Send(Intern("a"), Intern("b"))
	var results []string
	Search[state]{Start: start, Steps: func(s state, step Step[state]) {
		Deliveries(s, step, func(s *state) *Network[string] { return &s.net },
			func(s *state, m *string) { s.receiver, _ = s.receiver.Receive(m) })
	}, Check: func(s state) error {
		if s.net.Idle() {
			results = append(results, s.receiver.Actor.received)
		}
		return nil
	}}.Run(t)
	slices.Sort(results)
	if got := strings.Join(slices.Compact(results), " "); got != "a aab ab aba abb b ba" {
		t.Errorf("the receiver got %s", got)
	}
}
