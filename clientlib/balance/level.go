package balance

import (
	"cmp"
	"iter"
	"slices"
)

// Differences below these are not worth a move, however little brokers have.
const (
	leastBytes = 1 << 20
	leastRate  = 16 << 10
)

// slack is by how much a broker may differ from the mean. That of rates is wide, since they are a
// sample; that of replicas, since their number costs little.
func slack(m measure, mean int64) int64 {
	return [measures]int64{max(mean/100, leastBytes), max(mean/20, leastRate), mean / 20, mean / 100}[m]
}

// band is where the brokers lie in a measure that has been levelled. Later steps stay within it.
type band struct{ low, mean, high int64 }

// bandOf is the least, the mean and the most that open brokers have.
func (s *state) bandOf(m measure) (b band) {
	var n int64
	for i := range s.nodes {
		if load := s.nodes[i].load[m]; s.nodes[i].open {
			if n++; n == 1 {
				b.low = load
			}
			b = band{min(b.low, load), b.mean + load, max(b.high, load)}
		}
	}
	b.mean /= max(n, 1)
	return b
}

// keeps reports whether both brokers stay within the band of a measure, if so much goes from one
// to the other.
func (s *state) keeps(m measure, from, to int32, amount int64) bool {
	if amount < 0 {
		from, to, amount = to, from, -amount
	}
	return amount == 0 ||
		s.nodes[from].load[m]-amount >= s.bands[m].low && s.nodes[to].load[m]+amount <= s.bands[m].high
}

// shift takes something from one broker to another that has gap less, and reports whether it could.
// want is the amount that serves best.
type shift func(from, to int32, gap, want int64) bool

// rounds bounds how often pairs of brokers are tried again that could not help each other.
const rounds = 8

// level evens a measure out. If all its steps together gain less than the slack, none is taken.
func (s *state) level(m measure, by shift) {
	before := s.bandOf(m)
	allowed := slack(m, before.mean)
	s.steps = nil
	for range rounds {
		if !s.round(m, before.mean, by) {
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

// round shifts from the worst broker to the best, until no two are left that can help each other.
// It reports whether anything has moved.
func (s *state) round(m measure, mean int64, by shift) (moved bool) {
	var order []int32
	for i := range s.nodes {
		if s.nodes[i].up {
			order = append(order, int32(i))
		}
	}
	load := func(at int32) int64 { return s.nodes[at].load[m] }
	allowed := slack(m, mean)
	if m == inLeaders {
		allowed /= 4 // only brokers that share partitions can help each other: gaps add up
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
				if tried[pair] || !s.nodes[to].takes {
					continue
				}
				want := gap / 2
				if toMean := min(load(from)-mean, mean-load(to)); toMean > 0 {
					want = min(want, toMean+allowed/2) // what goes beyond the mean has to be made up for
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

// above is the place of the first replica that is larger than so many bytes.
func above(list []held, bytes int64) int {
	i, _ := slices.BinarySearchFunc(list, bytes+1, func(h held, n int64) int { return cmp.Compare(h.bytes, n) })
	return i
}

// shiftBytes moves a replica that is not more than is wanted, of a size that evens the numbers of
// replicas out along the way; else the smallest of the others, if the two brokers come closer by
// it.
func (s *state) shiftBytes(from, to int32, gap, want int64) bool {
	list := s.nodes[from].held
	want = min(want, s.nodes[to].room)
	ideal := min(want, gap/max(1, s.nodes[from].load[inReplicas]-s.nodes[to].load[inReplicas]))
	// Replicas that are all but empty would leave by the thousand, and gain nothing.
	least := above(list, want>>16)
	best, edge := max(least, above(list, ideal-1)), max(least, above(list, want))
	// Beyond that the gain is what is left of the gap. It must be a quarter of what is copied.
	most := max(edge, above(list, min(gap-leastBytes, gap/5*4)))
	for _, candidates := range []iter.Seq2[int, held]{
		slices.All(list[best:edge]), slices.Backward(list[least:best]), slices.All(list[edge:most]),
	} {
		for _, h := range candidates {
			if s.hinders(h.part, from, to) == 0 {
				s.move(h.part, from, to)
				return true
			}
		}
	}
	return false
}

// hotTries is for how many of a broker's hottest replicas a place on another one is looked for.
const hotTries = 8

// heat is what a replica's move gains for each byte that is copied.
func (h held) heat() int64 { return h.rate << 16 / (h.bytes>>10 + leastBytes>>10) }

// shiftRate moves the replica with the most bytes a second for its size. Where that would undo the
// level of bytes, a colder one of its size goes the other way.
func (s *state) shiftRate(from, to int32, gap, _ int64) bool {
	var hottest []held
	for _, h := range s.nodes[from].held {
		if h.rate == 0 || len(hottest) == hotTries && h.heat() <= hottest[hotTries-1].heat() ||
			h.rate > gap/5*4 || s.hinders(h.part, from, to) != 0 {
			continue
		}
		i, _ := slices.BinarySearchFunc(hottest, h, func(a, b held) int { return cmp.Compare(b.heat(), a.heat()) })
		hottest = slices.Insert(hottest, i, h)
		hottest = hottest[:min(len(hottest), hotTries)]
	}
	for _, h := range hottest {
		if s.keeps(inBytes, from, to, h.bytes) {
			s.move(h.part, from, to)
			return true
		}
		if cold, ok := s.counterweight(h, from, to); ok {
			s.move(h.part, from, to)
			s.move(cold.part, to, from)
			return true
		}
	}
	return false
}

// counterweight is the smallest replica of to that makes up for the bytes of hot, and for no more
// than half of its rate.
func (s *state) counterweight(hot held, from, to int32) (held, bool) {
	list, b := s.nodes[to].held, s.bands[inBytes]
	spare := max(0, min(s.nodes[from].load[inBytes]-b.low, b.high-s.nodes[to].load[inBytes]))
	for _, h := range list[above(list, hot.bytes-spare-1):] {
		if !s.keeps(inBytes, from, to, hot.bytes-h.bytes) {
			break
		}
		if h.rate <= hot.rate/2 && s.hinders(h.part, to, from) == 0 {
			return h, true
		}
	}
	return held{}, false
}

// shiftReplica moves the smallest replica.
func (s *state) shiftReplica(from, to int32, _, _ int64) bool {
	for _, h := range s.nodes[from].held {
		if !s.keeps(inBytes, from, to, h.bytes) {
			break
		}
		if s.keeps(inRate, from, to, h.rate) && s.hinders(h.part, from, to) == 0 {
			s.move(h.part, from, to)
			return true
		}
	}
	return false
}

// shiftLeader has another replica of a partition come first. Nothing is copied for that.
func (s *state) shiftLeader(from, to int32, _, _ int64) bool {
	list, pair := s.nodes[from].held, [2]int32{from, to}
	for i := s.cursors[pair]; i < len(list); i++ {
		part := list[i].part
		if s.is[part][0] == from && slices.Contains(s.is[part], to) {
			s.move(part, from, to)
			s.cursors[pair] = i + 1
			return true
		}
	}
	return false
}
