package balance

import (
	"cmp"
	"iter"
	"slices"
)

// Differences below these thresholds never justify a move.
const (
	minBytes = 1 << 20
	minRate  = 16 << 10
)

// tolerance returns how far a broker may differ from the mean. It is wide for rates, which are only sampled, and for
// replica counts, because a replica in itself costs little.
func tolerance(m measure, mean int64) int64 {
	return [measures]int64{max(mean/100, minBytes), max(mean/20, minRate), mean / 20, mean / 100}[m]
}

// band is the range of broker loads for a measure that is already balanced. Later steps keep all brokers within it.
type band struct{ low, mean, high int64 }

// bandOf returns the minimum, mean and maximum load of the available brokers.
func (s *state) bandOf(m measure) (b band) {
	var n int64
	for i := range s.nodes {
		if load := s.nodes[i].load[m]; s.nodes[i].available {
			if n++; n == 1 {
				b.low = load
			}
			b = band{min(b.low, load), b.mean + load, max(b.high, load)}
		}
	}
	b.mean /= max(n, 1)
	return b
}

// staysInBand reports whether both brokers stay within the band of a measure if amount moves from one to the other.
func (s *state) staysInBand(m measure, from, to int32, amount int64) bool {
	if amount < 0 {
		from, to, amount = to, from, -amount
	}
	return amount == 0 ||
		s.nodes[from].load[m]-amount >= s.bands[m].low && s.nodes[to].load[m]+amount <= s.bands[m].high
}

// shiftFunc moves load from one broker to another whose load is lower by gap, and reports whether it succeeded. want is
// the ideal amount to move.
type shiftFunc func(from, to int32, gap, want int64) bool

// maxPasses limits how often balanceMeasure retries pairs of brokers between which no move was possible.
const maxPasses = 8

// balanceMeasure balances one measure across the brokers. It reverts all its steps if together they gain less than the
// tolerance.
func (s *state) balanceMeasure(m measure, by shiftFunc) {
	before := s.bandOf(m)
	allowed := tolerance(m, before.mean)
	s.steps = nil
	for range maxPasses {
		if !s.pass(m, before.mean, by) {
			break
		}
	}
	after := s.bandOf(m)
	if max(before.high-after.high, after.low-before.low) < allowed {
		for _, taken := range slices.Backward(s.steps) {
			s.move(taken.part, taken.to, taken.from)
		}
		after = before
	}
	s.bands[m] = band{min(after.low, after.mean-allowed), after.mean, max(after.high, after.mean+allowed)}
}

// pass shifts load from the most loaded to the least loaded brokers until no pair can be improved. It reports whether
// anything moved.
func (s *state) pass(m measure, mean int64, by shiftFunc) (moved bool) {
	var order []int32
	for i := range s.nodes {
		if s.nodes[i].up {
			order = append(order, int32(i))
		}
	}
	load := func(at int32) int64 { return s.nodes[at].load[m] }
	allowed := tolerance(m, mean)
	if m == inLeaders {
		allowed /= 4 // leaders move only between brokers that share partitions, so gaps add up
	}
	tried := make([]bool, len(s.nodes)*len(s.nodes))
	s.cursors = map[[2]int32]int{}
	next := func() bool {
		slices.SortFunc(order, func(a, b int32) int { return cmp.Or(cmp.Compare(load(a), load(b)), cmp.Compare(a, b)) })
		for _, from := range slices.Backward(order) {
			for _, to := range order {
				gap, pair := load(from)-load(to), int(from)*len(s.nodes)+int(to)
				if gap <= max(2*allowed, 1) {
					break
				}
				if tried[pair] || !s.nodes[to].receives {
					continue
				}
				want := gap / 2
				if toMean := min(load(from)-mean, mean-load(to)); toMean > 0 {
					want = min(want, toMean+allowed/2) // any overshoot must be corrected later
				}
				if by(from, to, gap, want) {
					return true
				}
				tried[pair] = true
			}
		}
		return false
	}
	for next() {
		moved = true
	}
	return moved
}

// firstLarger returns the index of the first replica that is larger than bytes.
func firstLarger(list []candidate, bytes int64) int {
	i, _ := slices.BinarySearchFunc(list, bytes+1, func(h candidate, n int64) int { return cmp.Compare(h.bytes, n) })
	return i
}

// shiftBytes moves one replica. It prefers a replica no larger than want, of a size that also balances the replica
// counts. Otherwise it moves the smallest larger replica that still narrows the gap.
func (s *state) shiftBytes(from, to int32, gap, want int64) bool {
	list := s.nodes[from].movable
	want = min(want, s.nodes[to].headroom)
	ideal := min(want, gap/max(1, s.nodes[from].load[inReplicas]-s.nodes[to].load[inReplicas]))
	// Skip nearly empty replicas. Thousands of them would move with no gain.
	least := firstLarger(list, want>>16)
	best, edge := max(least, firstLarger(list, ideal-1)), max(least, firstLarger(list, want))
	// For a replica larger than want, the gain is the gap minus its size. Require a gain of at least a quarter of the
	// bytes copied.
	most := max(edge, firstLarger(list, min(gap-minBytes, gap/5*4)))
	for _, candidates := range []iter.Seq2[int, candidate]{
		slices.All(list[best:edge]), slices.Backward(list[least:best]), slices.All(list[edge:most]),
	} {
		for _, h := range candidates {
			if s.obstacle(h.part, from, to) == 0 {
				s.move(h.part, from, to)
				return true
			}
		}
	}
	return false
}

// hotCandidates is the number of a broker's hottest replicas that shiftRate tries to move.
const hotCandidates = 8

// ratePerByte returns the write rate that moving the replica shifts per byte copied.
func (h candidate) ratePerByte() int64 { return h.rate << 16 / (h.bytes>>10 + minBytes>>10) }

// shiftRate moves the replica with the highest write rate for its size. If that would unbalance the brokers' sizes, it
// moves a colder replica of similar size in the other direction.
func (s *state) shiftRate(from, to int32, gap, _ int64) bool {
	var hottest []candidate
	for _, h := range s.nodes[from].movable {
		if h.rate == 0 || len(hottest) == hotCandidates && h.ratePerByte() <= hottest[hotCandidates-1].ratePerByte() ||
			h.rate > gap/5*4 || s.obstacle(h.part, from, to) != 0 {
			continue
		}
		i, _ := slices.BinarySearchFunc(hottest, h,
			func(a, b candidate) int { return cmp.Compare(b.ratePerByte(), a.ratePerByte()) })
		hottest = slices.Insert(hottest, i, h)
		hottest = hottest[:min(len(hottest), hotCandidates)]
	}
	for _, h := range hottest {
		if s.staysInBand(inBytes, from, to, h.bytes) {
			s.move(h.part, from, to)
			return true
		}
		if cold, ok := s.findSwapPartner(h, from, to); ok {
			s.move(h.part, from, to)
			s.move(cold.part, to, from)
			return true
		}
	}
	return false
}

// findSwapPartner returns the smallest replica on the broker to that compensates for the size of the replica hot, and
// has at most half its write rate.
func (s *state) findSwapPartner(hot candidate, from, to int32) (candidate, bool) {
	list, b := s.nodes[to].movable, s.bands[inBytes]
	spare := max(0, min(s.nodes[from].load[inBytes]-b.low, b.high-s.nodes[to].load[inBytes]))
	for _, h := range list[firstLarger(list, hot.bytes-spare-1):] {
		if !s.staysInBand(inBytes, from, to, hot.bytes-h.bytes) {
			break
		}
		if h.rate <= hot.rate/2 && s.obstacle(h.part, to, from) == 0 {
			return h, true
		}
	}
	return candidate{}, false
}

// shiftReplica moves the smallest replica.
func (s *state) shiftReplica(from, to int32, _, _ int64) bool {
	for _, h := range s.nodes[from].movable {
		if !s.staysInBand(inBytes, from, to, h.bytes) {
			break
		}
		if s.staysInBand(inRate, from, to, h.rate) && s.obstacle(h.part, from, to) == 0 {
			s.move(h.part, from, to)
			return true
		}
	}
	return false
}

// shiftLeader changes the preferred leader of one partition, which copies no data.
func (s *state) shiftLeader(from, to int32, _, _ int64) bool {
	list, pair := s.nodes[from].movable, [2]int32{from, to}
	for i := s.cursors[pair]; i < len(list); i++ {
		part := list[i].part
		if s.current[part][0] == from && slices.Contains(s.current[part], to) {
			s.move(part, from, to)
			s.cursors[pair] = i + 1
			return true
		}
	}
	return false
}
