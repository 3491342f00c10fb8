package story

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"time"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
)

// Clocks differ. A request arrives after it was sent, and so does its answer: each call bounds the
// difference between two clocks from both sides. Clocks are moved as little as these bounds ask for, anew
// for each stretch of time, so that no effect comes before its cause.

// stretch is how long a correction holds.
const stretch = 10 * time.Second

// shift is what is added to a clock from a time on, by that clock.
type shift struct {
	from time.Time
	by   time.Duration
}

// Arrow is a request of one node to another that is no routine.
type Arrow struct {
	At       time.Time
	From, To record.NodeID
	What     string
}

// pair is an exchange as both nodes saw it.
type pair struct{ asked, served *exchange }

// apart is roughly how far the server's clock is ahead.
func (p *pair) apart() time.Duration { return p.served.ended.Sub(p.asked.ended) }

func (s *Story) pairs() []pair {
	served := map[exchangeID][]*exchange{}
	for _, n := range s.Nodes {
		for _, r := range n.Runs {
			for i := range r.served {
				id := r.served[i].exchangeID
				served[id] = append(served[id], &r.served[i])
			}
		}
	}
	var all []pair
	for _, n := range s.Nodes {
		byServer := map[record.NodeID][]pair{}
		for _, r := range n.Runs {
			for i := range r.asked {
				for _, x := range served[r.asked[i].exchangeID] {
					byServer[x.to] = append(byServer[x.to], pair{&r.asked[i], x})
				}
			}
		}
		for _, id := range slices.Sorted(maps.Keys(byServer)) {
			all = append(all, agreeing(byServer[id])...)
		}
	}
	slices.SortStableFunc(all, func(a, b pair) int { return a.asked.began.Compare(b.asked.began) })
	return all
}

// agreeing leaves the pairs that agree with most of their time. Each process of a node counts its calls
// from 1, so some have met the request of another one; and a clock may be set.
func agreeing(pairs []pair) (kept []pair) {
	const within, others, least = 250 * time.Millisecond, 16, 20
	slices.SortFunc(pairs, func(a, b pair) int { return cmp.Compare(a.apart(), b.apart()) })
	for round := 0; round <= others && len(pairs) > 0; round++ {
		var most []pair
		for from, to := 0, 0; to < len(pairs); to++ {
			for pairs[to].apart()-pairs[from].apart() > within {
				from++
			}
			if to+1-from > len(most) {
				most = pairs[from : to+1]
			}
		}
		if round > 0 && len(most) < least {
			break
		}
		byTime := func(a, b pair) int { return a.asked.began.Compare(b.asked.began) }
		first, last := slices.MinFunc(most, byTime), slices.MaxFunc(most, byTime)
		kept = append(kept, most...)
		pairs = slices.DeleteFunc(pairs, func(p pair) bool { return byTime(p, first) >= 0 && byTime(p, last) <= 0 })
	}
	return kept
}

// bound says that a clock is to be moved at least so much further than another.
type bound struct {
	ahead, of record.NodeID
	by        time.Duration
}

func (s *Story) setClocks() {
	all, shifts := s.pairs(), map[record.NodeID]time.Duration{}
	for rest := all; len(rest) > 0; {
		end := sort.Search(len(rest), func(i int) bool { return rest[i].asked.began.Sub(rest[0].asked.began) > stretch })
		s.settle(rest[:end], shifts)
		rest = rest[end:]
	}
	right := middle(slices.Collect(maps.Values(shifts))) // most clocks are
	for _, n := range s.Nodes {
		for i := range n.shifts {
			n.shifts[i].by -= right
		}
		for _, r := range n.Runs {
			r.From, r.To, r.asked, r.served = n.Corrected(r.From), n.Corrected(r.To), nil, nil
		}
	}
	drawn := map[exchangeID]time.Time{}
	for _, p := range all {
		x := p.asked
		if same := (exchangeID{from: x.from, to: x.to, key: x.key}); !routine(x) && x.began.Sub(drawn[same]) > time.Second {
			drawn[same] = x.began
			s.Arrows = append(s.Arrows, Arrow{s.NodeOf(x.from).Corrected(x.began), x.from, x.to, x.key.String()})
		}
	}
	slices.SortStableFunc(s.Arrows, func(a, b Arrow) int { return a.At.Compare(b.At) })
	for _, h := range s.Happenings {
		h.At, h.Until = h.run.node.Corrected(h.At), h.run.node.Corrected(h.Until)
	}
}

// routine reports whether a call says nothing to who reads a story.
func routine(x *exchange) bool {
	return x.lane > contract.LaneForward ||
		slices.Contains([]api.Key{api.Fetch, api.BrokerHeartbeat, api.ControllerRegistration, api.UpdateRaftVoter}, x.key)
}

func middle(all []time.Duration) time.Duration {
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return all[(len(all)-1)/2]
}

// settle finds shifts under which no arrow of a stretch points back.
func (s *Story) settle(pairs []pair, shifts map[record.NodeID]time.Duration) {
	var bounds []bound
	first := map[record.NodeID]time.Time{}
	tighten := func(b bound, seen time.Time) {
		if at, ok := first[b.ahead]; !ok || seen.Before(at) {
			first[b.ahead] = seen
		}
		i := slices.IndexFunc(bounds, func(o bound) bool { return o.ahead == b.ahead && o.of == b.of })
		if i < 0 {
			bounds = append(bounds, b)
		} else {
			bounds[i].by = max(bounds[i].by, b.by)
		}
	}
	for _, p := range pairs {
		tighten(bound{p.asked.to, p.asked.from, p.asked.began.Sub(p.served.began)}, p.served.began)
		tighten(bound{p.asked.from, p.asked.to, p.served.ended.Sub(p.asked.ended)}, p.asked.began)
	}
	next := maps.Clone(shifts)
	for range first { // so many rounds settle all bounds that can be
		for _, b := range bounds {
			next[b.ahead] = max(next[b.ahead], next[b.of]+b.by)
		}
	}
	if slices.ContainsFunc(bounds, func(b bound) bool { return next[b.of]+b.by-next[b.ahead] > jump }) {
		return // a clock was set within the stretch: no one shift is right
	}
	var moved []time.Duration
	for id := range first {
		if _, known := shifts[id]; known || len(shifts) == 0 {
			moved = append(moved, next[id]-shifts[id])
		}
	}
	for id, at := range first {
		shifts[id] = next[id] - middle(moved)
		n := s.NodeOf(id)
		n.shifts = append(n.shifts, shift{at, shifts[id]})
	}
}

// Corrected turns a time by a node's clock into one of the story.
func (n *Node) Corrected(at time.Time) time.Time {
	if len(n.shifts) == 0 {
		return at
	}
	i := sort.Search(len(n.shifts), func(i int) bool { return n.shifts[i].from.After(at) })
	return at.Add(n.shifts[max(i-1, 0)].by)
}

// Wrong is how far a node's clock was moved, at most.
func (n *Node) Wrong() (most time.Duration) {
	for _, s := range n.shifts {
		if s.by.Abs() > most.Abs() {
			most = s.by
		}
	}
	return most
}
