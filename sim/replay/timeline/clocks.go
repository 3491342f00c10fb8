package timeline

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

// The nodes' clocks differ. A request arrives after it was sent, and so does its response, so each request bounds the
// offset between two clocks from both sides. This file shifts the clocks as little as those bounds require, separately
// for each window of time, so that no effect appears before its cause.

// clockWindow is how long one correction applies.
const clockWindow = 10 * time.Second

// shift is the correction of a clock, starting at a time on that clock.
type shift struct {
	from   time.Time
	amount time.Duration
}

// Arrow is a non-routine request from one node to another.
type Arrow struct {
	At       time.Time
	From, To record.NodeID
	What     string
}

// matchedExchange is one request and its response, as both nodes recorded them.
type matchedExchange struct{ client, server *exchange }

// offset returns the approximate time by which the server's clock is ahead of the client's.
func (p *matchedExchange) offset() time.Duration { return p.server.ended.Sub(p.client.ended) }

func (s *Story) matchExchanges() []matchedExchange {
	served := map[exchangeID][]*exchange{}
	for _, n := range s.Nodes {
		for _, r := range n.Runs {
			for i := range r.served {
				id := r.served[i].exchangeID
				served[id] = append(served[id], &r.served[i])
			}
		}
	}
	var all []matchedExchange
	for _, n := range s.Nodes {
		byServer := map[record.NodeID][]matchedExchange{}
		for _, r := range n.Runs {
			for i := range r.sent {
				for _, x := range served[r.sent[i].exchangeID] {
					byServer[x.to] = append(byServer[x.to], matchedExchange{&r.sent[i], x})
				}
			}
		}
		for _, id := range slices.Sorted(maps.Keys(byServer)) {
			all = append(all, consistentPairs(byServer[id])...)
		}
	}
	slices.SortStableFunc(all, func(a, b matchedExchange) int { return a.client.began.Compare(b.client.began) })
	return all
}

// consistentPairs keeps the pairs whose clock offset agrees with most others at their time. Each process numbers its
// requests from 1, so some pairs match requests of different processes. A clock may also have been reset.
func consistentPairs(pairs []matchedExchange) (kept []matchedExchange) {
	const within, others, least = 250 * time.Millisecond, 16, 20
	slices.SortFunc(pairs, func(a, b matchedExchange) int { return cmp.Compare(a.offset(), b.offset()) })
	for round := 0; round <= others && len(pairs) > 0; round++ {
		var largest []matchedExchange
		for from, to := 0, 0; to < len(pairs); to++ {
			for pairs[to].offset()-pairs[from].offset() > within {
				from++
			}
			if to+1-from > len(largest) {
				largest = pairs[from : to+1]
			}
		}
		if round > 0 && len(largest) < least {
			break
		}
		byTime := func(a, b matchedExchange) int { return a.client.began.Compare(b.client.began) }
		first, last := slices.MinFunc(largest, byTime), slices.MaxFunc(largest, byTime)
		kept = append(kept, largest...)
		pairs = slices.DeleteFunc(pairs,
			func(p matchedExchange) bool { return byTime(p, first) >= 0 && byTime(p, last) <= 0 })
	}
	return kept
}

// shiftConstraint requires that the shift of node's clock exceeds the shift of relativeTo's clock by at least
// minDifference.
type shiftConstraint struct {
	node, relativeTo record.NodeID
	minDifference    time.Duration
}

func (s *Story) alignClocks() {
	all, shifts := s.matchExchanges(), map[record.NodeID]time.Duration{}
	for rest := all; len(rest) > 0; {
		end := sort.Search(len(rest),
			func(i int) bool { return rest[i].client.began.Sub(rest[0].client.began) > clockWindow })
		s.solveShifts(rest[:end], shifts)
		rest = rest[end:]
	}
	reference := median(slices.Collect(maps.Values(shifts))) // Assume that most clocks are correct.
	for _, n := range s.Nodes {
		for i := range n.shifts {
			n.shifts[i].amount -= reference
		}
		for _, r := range n.Runs {
			r.From, r.To, r.sent, r.served = n.Corrected(r.From), n.Corrected(r.To), nil, nil
		}
	}
	drawn := map[exchangeID]time.Time{}
	for _, p := range all {
		x := p.client
		if same := (exchangeID{from: x.from, to: x.to, key: x.key}); !isRoutine(x) &&
			x.began.Sub(drawn[same]) > time.Second {
			drawn[same] = x.began
			s.Arrows = append(s.Arrows, Arrow{s.NodeOf(x.from).Corrected(x.began), x.from, x.to, x.key.String()})
		}
	}
	slices.SortStableFunc(s.Arrows, func(a, b Arrow) int { return a.At.Compare(b.At) })
	for _, h := range s.Happenings {
		h.At, h.Until = h.run.node.Corrected(h.At), h.run.node.Corrected(h.Until)
	}
}

// isRoutine reports whether a request is of no interest to the reader of a timeline.
func isRoutine(x *exchange) bool {
	return x.lane > contract.LaneForward ||
		slices.Contains([]api.Key{api.Fetch, api.BrokerHeartbeat, api.ControllerRegistration, api.UpdateRaftVoter}, x.key)
}

func median(all []time.Duration) time.Duration {
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return all[(len(all)-1)/2]
}

// solveShifts finds shifts for one window under which no message arrives before it was sent.
func (s *Story) solveShifts(pairs []matchedExchange, shifts map[record.NodeID]time.Duration) {
	var bounds []shiftConstraint
	first := map[record.NodeID]time.Time{}
	tighten := func(b shiftConstraint, seen time.Time) {
		if at, ok := first[b.node]; !ok || seen.Before(at) {
			first[b.node] = seen
		}
		i := slices.IndexFunc(bounds,
			func(o shiftConstraint) bool { return o.node == b.node && o.relativeTo == b.relativeTo })
		if i < 0 {
			bounds = append(bounds, b)
		} else {
			bounds[i].minDifference = max(bounds[i].minDifference, b.minDifference)
		}
	}
	for _, p := range pairs {
		tighten(shiftConstraint{p.client.to, p.client.from, p.client.began.Sub(p.server.began)}, p.server.began)
		tighten(shiftConstraint{p.client.from, p.client.to, p.server.ended.Sub(p.client.ended)}, p.client.began)
	}
	next := maps.Clone(shifts)
	for range first { // This many passes satisfy all constraints that can be satisfied.
		for _, b := range bounds {
			next[b.node] = max(next[b.node], next[b.relativeTo]+b.minDifference)
		}
	}
	if slices.ContainsFunc(bounds,
		func(b shiftConstraint) bool { return next[b.relativeTo]+b.minDifference-next[b.node] > maxDrift }) {
		return // A clock was reset within the window, so no single shift is correct.
	}
	var moved []time.Duration
	for id := range first {
		if _, known := shifts[id]; known || len(shifts) == 0 {
			moved = append(moved, next[id]-shifts[id])
		}
	}
	for id, at := range first {
		shifts[id] = next[id] - median(moved)
		n := s.NodeOf(id)
		n.shifts = append(n.shifts, shift{at, shifts[id]})
	}
}

// Corrected converts a time on the node's clock to the common timeline.
func (n *Node) Corrected(at time.Time) time.Time {
	if len(n.shifts) == 0 {
		return at
	}
	i := sort.Search(len(n.shifts), func(i int) bool { return n.shifts[i].from.After(at) })
	return at.Add(n.shifts[max(i-1, 0)].amount)
}

// MaxCorrection returns the largest correction of the node's clock.
func (n *Node) MaxCorrection() (largest time.Duration) {
	for _, s := range n.shifts {
		if s.amount.Abs() > largest.Abs() {
			largest = s.amount
		}
	}
	return largest
}
