package oracle

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"odradek/core/record"
)

// What the fold knows of groups whose coordinator assigns (KIP-848). kmsg has no such records: they
// are read here by Kafka's schemas.

// foldedGroup is the last record of each key of such a group.
type foldedGroup struct {
	epoch, assigned int32
	hash            int64
	members         map[string]*foldedMember
	patterns        map[string]string
}

type foldedMember struct {
	said            string // what it has said of itself, written down
	topics          []string
	pattern         string
	epoch, previous int32
	state           int8
	has, gives      []foldedPlace // assigned, and to be given up
	target          []foldedPlace
	stored          map[foldedPlace]int32 // the epoch in which it got each that it has or gives up, as its record says
	since           map[foldedPlace]int32 // and as its records tell together
}

type foldedPlace struct {
	topic     record.UUID
	partition int32
}

// flexible reads a value in Kafka's flexible encoding. It panics at its end: readConsumers makes an
// error of that.
type flexible struct{ b []byte }

func (r *flexible) take(n int) []byte {
	b := r.b[:n]
	r.b = r.b[n:]
	return b
}

func (r *flexible) number() int {
	u, n := binary.Uvarint(r.b)
	r.take(n)
	return int(u)
}

func (r *flexible) int32() int32 { return int32(binary.BigEndian.Uint32(r.take(4))) }
func (r *flexible) int64() int64 { return int64(binary.BigEndian.Uint64(r.take(8))) }

func (r *flexible) text() string { return string(r.take(max(r.number()-1, 0))) }

func (r *flexible) texts() (list []string) {
	for range r.number() - 1 {
		list = append(list, r.text())
	}
	return list
}

// places reads partitions, and into since the epoch that each may have.
func (r *flexible) places(since map[foldedPlace]int32) (list []foldedPlace) {
	for range r.number() - 1 {
		topic := record.UUID(r.take(16))
		first := len(list)
		for range r.number() - 1 {
			list = append(list, foldedPlace{topic, r.int32()})
		}
		if r.number() > 0 { // the one tag
			r.take(1)
			r.number()
			r.number()
			for _, p := range list[first:] {
				since[p] = r.int32()
			}
		}
	}
	slices.SortFunc(list, func(a, b foldedPlace) int {
		return cmp.Or(slices.Compare(a.topic[:], b.topic[:]), cmp.Compare(a.partition, b.partition))
	})
	return list
}

// short reads a string of a key.
func (r *flexible) short() string { return string(r.take(int(binary.BigEndian.Uint16(r.take(2))))) }

// readConsumers takes in a record of such a group.
func (f *fold) readConsumers(kind uint16, key, value []byte) (group string, err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("the record is truncated")
		}
	}()
	k := flexible{key[2:]}
	group = k.short()
	g := f.consumers[group]
	if g == nil {
		if value == nil {
			return group, nil
		}
		g = &foldedGroup{members: map[string]*foldedMember{}, patterns: map[string]string{}}
		f.consumers[group] = g
	}
	if value != nil {
		value = value[2:]
	}
	switch kind {
	case 3:
		if value == nil {
			delete(f.consumers, group)
			return group, nil
		}
		v := flexible{value}
		g.epoch, g.hash = v.int32(), 0
		if v.number() > 0 { // the one tag
			v.take(2)
			g.hash = v.int64()
		}
	case 6:
		if g.assigned = 0; value != nil {
			g.assigned = (&flexible{value}).int32()
		}
	case 16:
		expression := k.short()
		if delete(g.patterns, expression); value != nil {
			v := flexible{value}
			topics := v.texts()
			g.patterns[expression] = fmt.Sprintf("%q by %d at %d", topics, v.int64(), v.int64())
		}
	case 5, 7, 8:
		g.readMember(kind, k.short(), value)
	}
	return group, nil
}

func (g *foldedGroup) readMember(kind uint16, id string, value []byte) {
	if value == nil && kind == 5 {
		delete(g.members, id)
		return
	}
	m := g.members[id]
	if m == nil {
		if value == nil {
			return
		}
		m = &foldedMember{}
		g.members[id] = m
	}
	v := flexible{value}
	switch {
	case kind == 5:
		instance, rack, client, host := v.text(), v.text(), v.text(), v.text()
		m.topics, m.pattern = v.texts(), v.text()
		rebalance := v.int32()
		slices.Sort(m.topics)
		m.said = fmt.Sprintf("instance %q rack %q client %q host %q topics %q pattern %q rebalance %d assignor %q", instance, rack,
			client, host, m.topics, m.pattern, rebalance, v.text())
	case kind == 7:
		if m.target = nil; value != nil {
			m.target = v.places(nil)
		}
	case value == nil:
		m.epoch, m.previous, m.state, m.has, m.gives, m.stored, m.since = 0, 0, 0, nil, nil, nil, nil
	default:
		before, had := m.since, m.has
		m.epoch, m.previous, m.state = v.int32(), v.int32(), int8(v.take(1)[0])
		m.stored = map[foldedPlace]int32{}
		m.has, m.gives = v.places(m.stored), v.places(m.stored)
		m.date(before, had)
	}
}

// date finds since which epoch the member has what it has. One that is new may have taken another's
// place: there its record counts.
func (m *foldedMember) date(before map[foldedPlace]int32, had []foldedPlace) {
	if before == nil {
		m.since = m.stored
		return
	}
	m.since = map[foldedPlace]int32{}
	for _, p := range m.has {
		if m.since[p] = before[p]; !slices.Contains(had, p) {
			m.since[p] = m.epoch
		}
		if m.epoch < 0 { // it is away, and whoever comes back by its name has them from the beginning
			m.since[p] = 0
		}
	}
	for _, p := range m.gives {
		m.since[p] = before[p]
	}
}

func sortedKeys[V any](m map[string]V) (keys []string) {
	for key := range m { // any order: sorted below
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}

// owners are who has which partition, or has still to give it up; twice is one that two have.
func (g *foldedGroup) owners() (owner map[foldedPlace]string, twice string) {
	owner = map[foldedPlace]string{}
	for _, id := range sortedKeys(g.members) {
		for _, p := range slices.Concat(g.members[id].has, g.members[id].gives) {
			if other, taken := owner[p]; taken {
				twice = fmt.Sprintf("partition %d of topic %s must have one owner, but is owned by group members %s "+
					"and %s",
					p.partition, p.topic, other, id)
			}
			owner[p] = id
		}
	}
	return owner, twice
}

func (g *foldedGroup) appendStored(dst []byte, id string) []byte {
	dst = fmt.Appendf(dst, "consumers %q epoch %d hash %d assigned in %d\n", id, g.epoch, g.hash, g.assigned)
	for _, expression := range sortedKeys(g.patterns) {
		dst = fmt.Appendf(dst, "pattern %q of %q: %s\n", expression, id, g.patterns[expression])
	}
	for _, name := range sortedKeys(g.members) {
		m := g.members[name]
		dst = fmt.Appendf(dst, "consumer %q of %q %s epoch %d before %d state %d assigned %s revoking %s target %s\n", name, id, m.said,
			m.epoch, m.previous, m.state, m.describe(m.has), m.describe(m.gives), describeFolded(m.target))
	}
	return dst
}

// agrees reports whether its record says of each partition since when it has it.
func (m *foldedMember) agrees() bool {
	for p, epoch := range m.since { // any order: each by itself
		if stored, there := m.stored[p]; !there || stored != epoch {
			return false
		}
	}
	return len(m.stored) == len(m.since)
}

func (m *foldedMember) describe(list []foldedPlace) string {
	if len(list) == 0 {
		return ""
	}
	var since []int32
	for _, p := range list {
		since = append(since, m.stored[p])
	}
	return fmt.Sprintf("%s since %v", describeFolded(list), since)
}

func describeFolded(list []foldedPlace) (text string) {
	for i := 0; i < len(list); {
		var partitions []int32
		topic := list[i].topic
		for ; i < len(list) && list[i].topic == topic; i++ {
			partitions = append(partitions, list[i].partition)
		}
		text += fmt.Sprintf("%s%v", topic, partitions)
	}
	return text
}

// subscribes reports whether any member names a topic, or has a pattern that does.
func (g *foldedGroup) subscribes(topic string) bool {
	if g == nil {
		return false
	}
	for _, m := range g.members { // any order: one is enough
		if slices.Contains(m.topics, topic) || m.pattern != "" && regexp.MustCompile("^(?:"+m.pattern+")$").MatchString(topic) {
			return true
		}
	}
	return false
}
