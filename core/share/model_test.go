package share

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"odradek/core/errcode"
	"odradek/core/record"
)

// offsetState is the state of one offset in the reference model.
type offsetState struct {
	state, target State
	phase         phase
	count         int16
	member        string
	deadline      int64

	storedState State // the state that the share coordinator has stored
	storedCount int16
}

// model runs a Partition side by side with a naive implementation that tracks each offset separately.
type model struct {
	*testing.T
	*rand.Rand
	p     *Partition
	rules Rules
	now   int64

	offsets     []offsetState
	batchEnd    []record.Offset // for each offset, the end of its batch
	gap         []bool
	write       *Write
	storedStart record.Offset
}

func newModel(t *testing.T, seed uint64) *model {
	m := &model{T: t, Rand: rand.New(rand.NewPCG(seed, 72)), now: 1}
	m.rules = Rules{Lock: 100, DeliveryLimit: int16(2 + m.IntN(5)), Window: 1 + m.Int64N(40),
		Unfinished: m.IntN(2) == 0, Renew: true, DeadLetters: m.IntN(2) == 0, Backoff: m.Int64N(2) * 10, BackoffMax: 50}
	for len(m.offsets) < 120 {
		next, gap := len(m.offsets)+1+m.IntN(9), m.IntN(8) == 0
		for len(m.offsets) < next {
			m.offsets, m.gap = append(m.offsets, offsetState{}), append(m.gap, gap)
			m.batchEnd = append(m.batchEnd, record.Offset(next))
		}
	}
	m.p = Load(0, nil, &m.rules, m.now)
	return m
}

func (m *model) member() string { return string(rune('a' + m.IntN(3))) }

func (c *offsetState) deliverable() bool {
	return c.state == Available && c.phase == stored && c.deadline == 0
}

func (c *offsetState) heldBy(member string) bool {
	return c.state == Acquired && c.phase == stored && c.member == member
}

func (m *model) fetch() {
	t := Take{Member: m.member(), MaxRecords: 1 + m.Int64N(20), Strict: m.IntN(2) == 0, BatchSize: m.Int64N(12)}
	limit, free, end := t.MaxRecords, m.p.windowCapacity(&m.rules), m.p.end
	for {
		from, ok := m.p.Next(&t, &m.rules)
		if !ok || int(from) == len(m.offsets) {
			break
		}
		if !m.gap[from] {
			m.p.Acquire(&t, m.batchEnd[from], 1, &m.rules, m.now)
			continue
		}
		m.p.Skip(Range{from, m.batchEnd[from]}, Gap)
		for o := from; o < m.batchEnd[from]; o++ {
			m.offsets[o].target, m.offsets[o].phase = Archived, queued
		}
	}
	if t.Strict && t.Records > limit || free <= 0 && m.p.end > end || m.p.windowCapacity(&m.rules) < min(free, -8) {
		m.Fatalf("%+v exceeds its limit of %d or the window of %d", t, limit, free)
	}
	covered := m.p.end
	for _, d := range t.Deliveries {
		for o := d.First; o < d.Next; o++ {
			c := &m.offsets[o]
			if !c.deliverable() || m.gap[o] || d.Count != c.count+1 || d.Count > m.rules.DeliveryLimit {
				m.Fatalf("%+v delivers offset %d, which is %+v", d, o, *c)
			}
			c.state, c.count, c.member, c.deadline = Acquired, d.Count, t.Member, m.now+m.rules.Lock
		}
		if covered = d.Next; d.Count == m.rules.DeliveryLimit && d.Count > 2 && t.Records > 1 {
			m.Fatalf("a last attempt is not alone: %+v", t.Deliveries)
		}
	}
	for o := range covered {
		if m.offsets[o].deliverable() {
			m.Fatalf("%+v skips offset %d", t.Deliveries, o)
		}
	}
}

func (m *model) apply(c *offsetState, t AckType) {
	switch {
	case t == AckRenew:
		c.deadline = m.now + m.rules.Lock
		return
	case t == AckAccept:
		c.target = Acknowledged
	case t == AckRelease && c.count < m.rules.DeliveryLimit:
		c.target = Available
	case t != AckGap && m.rules.DeadLetters:
		c.target = Archiving
	default:
		c.target = Archived
	}
	c.phase = queued
}

func (m *model) acknowledge() {
	member, valid, kind := m.member(), true, AckAccept
	var acks []Ack
	for o := range record.Offset(len(m.offsets)) {
		held := m.offsets[o].heldBy(member)
		if held && m.IntN(5) == 0 || !held && m.IntN(400) > 0 {
			continue
		}
		if valid = valid && (held || o < m.p.start); m.IntN(3) == 0 {
			kind = []AckType{AckGap, AckAccept, AckRelease, AckRelease, AckRelease, AckReject, AckRenew}[m.IntN(7)]
		}
		if n := len(acks) - 1; n >= 0 && acks[n].Next == o && acks[n].Type == kind {
			acks[n].Next++
		} else {
			acks = append(acks, Ack{Range{o, o + 1}, kind})
		}
	}
	pending, err := m.p.Acknowledge(member, acks, &m.rules, m.now)
	changes := false
	for _, a := range acks {
		for o := max(a.First, m.p.start); valid && o < a.Next; o++ {
			m.apply(&m.offsets[o], a.Type)
			changes = changes || a.Type != AckRenew
		}
	}
	if valid != (err.Code == errcode.None) || pending != changes {
		m.Fatalf("%v of %s: pending %t, %v; want valid %t, pending %t", acks, member, pending, err, valid, changes)
	}
}

func (m *model) each(f func(c *offsetState)) {
	for i := range m.offsets {
		f(&m.offsets[i])
	}
}

func (m *model) advanceTime() {
	m.now += m.Int64N(40)
	m.p.Expire(&m.rules, m.now)
	m.each(func(c *offsetState) {
		if due := c.phase == stored && c.deadline <= m.now; due && c.state == Acquired {
			m.apply(c, AckRelease)
		} else if due {
			c.deadline = 0
		}
	})
}

func (m *model) leave() {
	member := m.member()
	m.p.ReleaseMember(member, &m.rules)
	m.each(func(c *offsetState) {
		if c.heldBy(member) {
			m.apply(c, AckRelease)
		}
		if c.member == member {
			c.deadline = 0
		}
	})
}

func (m *model) finishWrite(c *offsetState, state State) {
	if c.state, c.phase, c.member, c.deadline = state, stored, "", 0; state == Available && c.count > 0 {
		if wait := min(m.rules.Backoff<<(c.count-1), m.rules.BackoffMax); wait > 0 {
			c.deadline = m.now + wait
		}
	}
}

// store begins a write, or commits the one in flight with the coordinator's merge rule.
func (m *model) store() {
	w := m.write
	if m.write = nil; w == nil {
		if m.p.Dirty() {
			m.p.fragments += m.IntN(maxFragments / 2)
			m.write = new(m.p.BeginWrite())
			m.each(func(c *offsetState) { c.phase = map[phase]phase{queued: sent}[c.phase] })
		}
		return
	}
	for _, b := range w.Batches {
		for o := b.First; o < b.Next; o++ {
			if c := &m.offsets[o]; b.Count > c.storedCount || b.Count == c.storedCount && b.State > c.storedState {
				c.storedState, c.storedCount = b.State, b.Count
			}
		}
	}
	m.p.Committed(&m.rules, m.now)
	m.each(func(c *offsetState) {
		if c.phase == sent {
			m.finishWrite(c, c.target)
		}
	})
	if m.storedStart = w.Start; w.Start != m.p.Start() || w.Completed != m.p.Completed() {
		m.Fatalf("%+v results in start %d and %d completed", *w, m.p.Start(), m.p.Completed())
	}
}

func (m *model) rejectWrite() {
	m.write = nil
	m.p.Refused(&m.rules, m.now)
	m.each(func(c *offsetState) {
		if c.phase == sent && c.state != Acquired {
			c.phase = queued
		} else if c.phase == sent {
			if c.phase = stored; c.deadline <= m.now {
				m.apply(c, AckRelease)
			}
		}
	})
}

func (m *model) writeDeadLetters() {
	for _, r := range m.p.DeadRanges(2) {
		m.p.Archive(r.Range)
		for o := r.First; o < r.Next; o++ {
			m.offsets[o].target, m.offsets[o].phase = Archived, queued
		}
	}
}

func (m *model) failOver() {
	var batches []StateBatch
	for o := m.storedStart; int(o) < len(m.offsets); o++ {
		c := &m.offsets[o]
		if c.count = c.storedCount; c.count > 0 || c.storedState != Available {
			batches = append(batches, StateBatch{Range{o, o + 1}, c.storedState, c.count})
		}
		m.finishWrite(c, c.storedState)
	}
	m.p, m.write = Load(m.storedStart, batches, &m.rules, m.now), nil
}

func (m *model) compare() {
	p, finished, next := m.p, int64(0), m.p.start
	for i, s := range p.spans {
		if s.First != next || s.Len() <= 0 || s.state.finished() && (i == 0 || p.spans[i-1].state.finished()) {
			m.Fatalf("span %d of %+v breaks the invariant", i, p.spans)
		}
		if next = s.Next; s.state.finished() {
			finished += s.Len()
		}
	}
	if next != p.end || finished != p.finished {
		m.Fatalf("the spans end at %d with %d finished: %+v", next, finished, *p)
	}
	for o, c := range m.offsets {
		var s status
		if o := record.Offset(o); o < p.start {
			s.state = Archived
		} else if o < p.end {
			s = p.spans[p.find(o)].status
		}
		same := s.state == c.state && s.count == c.count && s.phase == c.phase && s.member == c.member &&
			s.deadline == c.deadline && (s.phase == stored || s.target == c.target)
		if !same && !(s.state.finished() && c.state.finished()) || c.state.finished() != c.storedState.finished() {
			m.Fatalf("offset %d is %+v, want %+v", o, s, c)
		}
	}
}

func TestPartitionMatchesModel(t *testing.T) {
	for seed := range uint64(150) {
		ok := t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := newModel(t, seed)
			usual := []func(){m.fetch, m.fetch, m.acknowledge, m.store, m.store, m.advanceTime, m.writeDeadLetters}
			rare := []func(){m.leave, m.rejectWrite, m.rejectWrite, m.failOver}
			for step := 0; int(m.p.Start()) < len(m.offsets); step++ {
				if step > 20_000 {
					t.Fatalf("the partition is stuck: %+v", *m.p)
				}
				if m.IntN(10) == 0 {
					rare[m.IntN(len(rare))]()
				} else {
					usual[m.IntN(len(usual))]()
				}
				m.compare()
			}
		})
		if !ok {
			return
		}
	}
}
