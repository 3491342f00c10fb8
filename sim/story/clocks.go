package story

import (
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
type pair struct {
	asker, server *Run
	asked, served *exchange
}

// apart is roughly how far the server's clock is ahead.
func (p *pair) apart() time.Duration { return p.served.ended.Sub(p.asked.ended) }

func (s *Story) pairs() []pair {
	served := map[exchangeID][]pair{}
	for _, n := range s.Nodes {
		for _, r := range n.Runs {
			for i := range r.served {
				id := r.served[i].exchangeID
				served[id] = append(served[id], pair{server: r, served: &r.served[i]})
			}
		}
	}
	var all []pair
	for _, n := range s.Nodes {
		for _, r := range n.Runs {
			byServer := map[record.NodeID][]pair{}
			for i := range r.asked {
				for _, p := range served[r.asked[i].exchangeID] {
					p.asker, p.asked = r, &r.asked[i]
					byServer[p.asked.to] = append(byServer[p.asked.to], p)
				}
			}
			for _, id := range slices.Sorted(maps.Keys(byServer)) {
				all = append(all, agreeing(byServer[id])...)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b pair) int { return a.asked.began.Compare(b.asked.began) })
	return all
}

// agreeing leaves the pairs that agree with most: each process of a node counts its calls from 1, so
// some have met the request of another one.
func agreeing(pairs []pair) []pair {
	const within = 250 * time.Millisecond
	slices.SortFunc(pairs, func(a, b pair) int { return int(a.apart() - b.apart()) })
	var most []pair
	for from, to := 0, 0; to < len(pairs); to++ {
		for pairs[to].apart()-pairs[from].apart() > within {
			from++
		}
		if to+1-from > len(most) {
			most = pairs[from : to+1]
		}
	}
	return most
}

// bound says that a clock is to be at least so far ahead of another.
type bound struct {
	ahead, of *Run
	by        time.Duration
}

func (s *Story) setClocks() {
	all, shifts := s.pairs(), map[*Run]time.Duration{}
	for rest := all; len(rest) > 0; {
		end := sort.Search(len(rest), func(i int) bool { return rest[i].asked.began.Sub(rest[0].asked.began) > stretch })
		s.settle(rest[:end], shifts)
		rest = rest[end:]
	}
	for _, p := range all {
		if p.asked.key != api.Fetch && p.asked.key != api.BrokerHeartbeat && p.asked.lane <= contract.LaneForward {
			s.Arrows = append(s.Arrows, Arrow{p.asker.Corrected(p.asked.began), p.asked.from, p.asked.to,
				p.asked.key.String()})
		}
	}
	slices.SortStableFunc(s.Arrows, func(a, b Arrow) int { return a.At.Compare(b.At) })
	for _, h := range s.Happenings {
		h.At, h.Until = h.run.Corrected(h.At), h.run.Corrected(h.Until)
	}
	for _, n := range s.Nodes {
		for _, r := range n.Runs {
			r.From, r.To, r.asked, r.served = r.Corrected(r.From), r.Corrected(r.To), nil, nil
		}
	}
}

// settle finds shifts under which no arrow of a stretch points back.
func (s *Story) settle(pairs []pair, shifts map[*Run]time.Duration) {
	var bounds []bound
	first := map[*Run]time.Time{}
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
		tighten(bound{p.server, p.asker, p.asked.began.Sub(p.served.began)}, p.served.began)
		tighten(bound{p.asker, p.server, p.served.ended.Sub(p.asked.ended)}, p.asked.began)
	}
	for range first { // so many rounds settle all bounds that can be
		for _, b := range bounds {
			shifts[b.ahead] = max(shifts[b.ahead], shifts[b.of]+b.by)
		}
	}
	// Most clocks are right: the middle one stays as it is.
	var all []time.Duration
	for r := range first {
		all = append(all, shifts[r])
	}
	slices.Sort(all)
	for r, at := range first {
		shifts[r] -= all[(len(all)-1)/2]
		r.shifts = append(r.shifts, shift{at, shifts[r]})
	}
}

// Corrected turns a time by the clock of a process into one of the story.
func (r *Run) Corrected(at time.Time) time.Time { return at.Add(r.shiftAt(at)) }

func (r *Run) shiftAt(at time.Time) time.Duration {
	if len(r.shifts) == 0 {
		return 0
	}
	i := sort.Search(len(r.shifts), func(i int) bool { return r.shifts[i].from.After(at) })
	return r.shifts[max(i-1, 0)].by
}

// Wrong is how far the clock of a process was moved, at most.
func (r *Run) Wrong() (most time.Duration) {
	for _, s := range r.shifts {
		if s.by.Abs() > most.Abs() {
			most = s.by
		}
	}
	return most
}
