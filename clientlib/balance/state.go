package balance

import (
	"cmp"
	"slices"
)

// measure is something that brokers should have equally much of.
type measure int

// The measures, the weightiest first.
const (
	inBytes measure = iota
	inRate
	inReplicas
	inLeaders
	measures
)

// fullPercent is how full a plan may make a disk.
const fullPercent = 85

// unbounded is the room of a disk of which nothing is known. Sums of it do not overflow.
const unbounded = 1 << 55

// node is a broker while a plan is made.
type node struct {
	id    int32
	rack  string
	up    bool
	open  bool // it is up, and not cordoned
	takes bool // this plan may give it replicas
	load  [measures]int64
	// room is what may still come. What leaves does not count: all moves run at the same time.
	room    int64
	largest int64  // the room of its emptiest directory: no replica may be larger
	over    int64  // bytes by which its disks together are too full
	held    []held // replicas that may move, the smallest first
}

// held is a replica, with what searches look at.
type held struct {
	bytes, rate int64
	part        int32
	shuffle     uint32 // orders those of one size, so that no topic moves as a whole
}

func (h held) compare(other held) int {
	return cmp.Or(cmp.Compare(h.bytes, other.bytes), cmp.Compare(h.shuffle, other.shuffle))
}

// state is a cluster while a plan is made. Brokers are named by their places in nodes.
type state struct {
	*Cluster
	nodes   []node
	index   map[int32]int32
	was, is [][]int32 // replicas of each partition
	before  []Load
	stuck   []Stuck
	bands   [measures]band
	steps   []step // of the measure at hand
	cursors map[[2]int32]int
}

func newState(c *Cluster) *state {
	s := &state{Cluster: c, index: map[int32]int32{}}
	s.enterBrokers()
	s.was, s.is = make([][]int32, len(c.Partitions)), make([][]int32, len(c.Partitions))
	for i := range c.Partitions {
		p := &c.Partitions[i]
		for place, id := range p.Replicas {
			s.was[i] = append(s.was[i], s.index[id])
			n := &s.nodes[s.index[id]]
			n.count(p, place == 0, 1)
			if slices.Contains(p.Coming, id) {
				n.room -= p.Bytes
			}
			if !p.Unsettled && p.Leader >= 0 {
				n.held = append(n.held, s.heldOf(int32(i)))
			}
		}
		s.is[i] = slices.Clone(s.was[i])
	}
	for i := range s.nodes {
		slices.SortFunc(s.nodes[i].held, held.compare)
	}
	s.before = s.loads()
	return s
}

func (s *state) enterBrokers() {
	enter := func(n node) {
		if _, known := s.index[n.id]; !known {
			s.index[n.id], s.nodes = 0, append(s.nodes, n)
		}
	}
	for i := range s.Brokers {
		enter(nodeOf(&s.Brokers[i]))
	}
	for i := range s.Partitions {
		for _, id := range s.Partitions[i].Replicas {
			enter(node{id: id})
		}
	}
	slices.SortFunc(s.nodes, func(a, b node) int { return cmp.Compare(a.id, b.id) })
	for i := range s.nodes {
		s.index[s.nodes[i].id] = int32(i)
	}
}

func nodeOf(b *Broker) node {
	n := node{id: b.ID, rack: b.Rack, up: !b.Fenced}
	usable := len(b.Dirs) == 0
	if usable {
		n.room, n.largest = unbounded, unbounded
	}
	for i := range b.Dirs {
		d := &b.Dirs[i]
		if !d.Offline {
			n.over -= d.room()
		}
		if !d.Offline && !d.Cordoned {
			usable, n.room, n.largest = true, n.room+max(d.room(), 0), max(n.largest, d.room())
		}
	}
	n.open = n.up && usable && !b.Cordoned
	n.takes = n.open
	return n
}

// room is what a directory may still take; negative: it has so much too much.
func (d *Dir) room() int64 {
	if d.Total <= 0 || d.Free < 0 {
		return unbounded
	}
	return min(d.Free-d.Total/100*(100-fullPercent), unbounded)
}

// count adds a replica to a broker's load, or with sign -1 takes it away.
func (n *node) count(p *Partition, first bool, sign int64) {
	n.load[inBytes] += sign * p.Bytes
	n.load[inRate] += sign * p.Rate
	n.load[inReplicas] += sign
	if first {
		n.load[inLeaders] += sign
	}
}

func (s *state) heldOf(part int32) held {
	const golden = 2654435761 // odd, so that no two partitions get one number
	return held{s.Partitions[part].Bytes, s.Partitions[part].Rate, part, uint32(part) * golden}
}

// racks counts those of a partition's replicas, with to in the place of from.
func (s *state) racks(replicas []int32, from, to int32) (n int) {
	rack := func(at int32) string {
		if at == from {
			at = to
		}
		return s.nodes[at].rack
	}
	for i, at := range replicas {
		own := rack(at)
		if own != "" && !slices.ContainsFunc(replicas[:i], func(other int32) bool { return rack(other) == own }) {
			n++
		}
	}
	return n
}

// hinders says why a replica cannot go from one broker to another; 0: it can.
func (s *state) hinders(part, from, to int32) Cause {
	switch {
	case !s.nodes[to].takes || slices.Contains(s.is[part], to):
		return NoBroker
	case s.nodes[from].rack != s.nodes[to].rack && s.racks(s.is[part], from, to) < s.racks(s.is[part], from, from):
		return NoRack
	case !s.fits(part, to):
		return NoRoom
	}
	return 0
}

func (s *state) fits(part, to int32) bool {
	n := &s.nodes[to]
	return slices.Contains(s.was[part], to) || n.room > 0 && s.Partitions[part].Bytes <= min(n.room, n.largest)
}

// step is a change of one partition: to takes the place of from, or, if it has a replica, they
// change places.
type step struct{ part, from, to int32 }

// move takes a step. The step from to back to from undoes it.
func (s *state) move(part, from, to int32) {
	s.steps = append(s.steps, step{part, from, to})
	p, replicas, giver, taker := &s.Partitions[part], s.is[part], &s.nodes[from], &s.nodes[to]
	place := slices.Index(replicas, from)
	if other := slices.Index(replicas, to); other >= 0 {
		s.nodes[replicas[0]].load[inLeaders]--
		replicas[place], replicas[other] = to, from
		s.nodes[replicas[0]].load[inLeaders]++
		return
	}
	replicas[place] = to
	giver.count(p, place == 0, -1)
	taker.count(p, place == 0, 1)
	if !slices.Contains(s.was[part], from) {
		giver.room += p.Bytes
	}
	if !slices.Contains(s.was[part], to) {
		taker.room -= p.Bytes
	}
	h := s.heldOf(part)
	if i, found := slices.BinarySearchFunc(giver.held, h, held.compare); found {
		giver.held = slices.Delete(giver.held, i, i+1)
		i, _ = slices.BinarySearchFunc(taker.held, h, held.compare)
		taker.held = slices.Insert(taker.held, i, h)
	}
}

func (s *state) loads() []Load {
	out := make([]Load, len(s.nodes))
	for i := range s.nodes {
		l := &s.nodes[i].load
		out[i] = Load{Broker: s.nodes[i].id, Bytes: l[inBytes], Rate: l[inRate], Replicas: int(l[inReplicas]),
			Leaders: int(l[inLeaders])}
	}
	return out
}

// plan is the difference between what was and what is. A replica that has been passed on several
// times is copied once.
func (s *state) plan() Plan {
	out := Plan{Stuck: s.stuck, Before: s.before, After: s.loads()}
	for i := range s.Partitions {
		if slices.Equal(s.was[i], s.is[i]) {
			continue
		}
		p := &s.Partitions[i]
		m := Move{Topic: p.Topic, Partition: p.Partition, From: slices.Clone(p.Replicas)}
		if p.Remote > 0 {
			m.Local, m.Remote = p.Bytes, p.Remote
		}
		for _, at := range s.is[i] {
			m.To = append(m.To, s.nodes[at].id)
			if !slices.Contains(s.was[i], at) {
				m.Bytes += p.Bytes - p.Skipped
				out.After[at].In += p.Bytes - p.Skipped
			}
		}
		if leader, ok := s.index[p.Leader]; ok {
			out.After[leader].Out += m.Bytes
		}
		out.Moves = append(out.Moves, m)
	}
	return out
}
