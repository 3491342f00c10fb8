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

// This file extends groupState to groups with server-side assignment (KIP-848). kmsg does not define their records, so
// they are decoded here from Kafka's schemas.

// storedConsumerGroup holds the latest record of each key of a group with server-side assignment.
type storedConsumerGroup struct {
	epoch, assigned int32
	hash            int64
	members         map[string]*storedConsumer
	patterns        map[string]string
}

type storedConsumer struct {
	metadata           string // the member's metadata, formatted as text
	topics             []string
	pattern            string
	epoch, previous    int32
	state              int8
	assigned, revoking []assignedPartition // assigned partitions, and those pending revocation
	target             []assignedPartition
	// Assignment epoch of each of those partitions, according to the latest record.
	storedEpochs  map[assignedPartition]int32
	derivedEpochs map[assignedPartition]int32 // the assignment epochs as derived from the sequence of records
}

type assignedPartition struct {
	topic     record.UUID
	partition int32
}

// flexReader reads a value in Kafka's flexible encoding. It panics at the end of the data, and readConsumers converts
// that to an error.
type flexReader struct{ b []byte }

func (r *flexReader) take(n int) []byte {
	b := r.b[:n]
	r.b = r.b[n:]
	return b
}

func (r *flexReader) number() int {
	u, n := binary.Uvarint(r.b)
	r.take(n)
	return int(u)
}

func (r *flexReader) int32() int32 { return int32(binary.BigEndian.Uint32(r.take(4))) }
func (r *flexReader) int64() int64 { return int64(binary.BigEndian.Uint64(r.take(8))) }

func (r *flexReader) text() string { return string(r.take(max(r.number()-1, 0))) }

func (r *flexReader) texts() (list []string) {
	for range r.number() - 1 {
		list = append(list, r.text())
	}
	return list
}

// partitions reads a list of partitions, and stores their optional assignment epochs in since.
func (r *flexReader) partitions(since map[assignedPartition]int32) (list []assignedPartition) {
	for range r.number() - 1 {
		topic := record.UUID(r.take(16))
		first := len(list)
		for range r.number() - 1 {
			list = append(list, assignedPartition{topic, r.int32()})
		}
		if r.number() > 0 { // There is only one tagged field.
			r.take(1)
			r.number()
			r.number()
			for _, p := range list[first:] {
				since[p] = r.int32()
			}
		}
	}
	slices.SortFunc(list, func(a, b assignedPartition) int {
		return cmp.Or(slices.Compare(a.topic[:], b.topic[:]), cmp.Compare(a.partition, b.partition))
	})
	return list
}

// keyString reads a non-compact string of a record key.
func (r *flexReader) keyString() string {
	return string(r.take(int(binary.BigEndian.Uint16(r.take(2)))))
}

// readConsumers applies one record of a group with server-side assignment.
func (f *groupState) readConsumers(kind uint16, key, value []byte) (group string, err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("the record is truncated")
		}
	}()
	k := flexReader{key[2:]}
	group = k.keyString()
	g := f.consumers[group]
	if g == nil {
		if value == nil {
			return group, nil
		}
		g = &storedConsumerGroup{members: map[string]*storedConsumer{}, patterns: map[string]string{}}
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
		v := flexReader{value}
		g.epoch, g.hash = v.int32(), 0
		if v.number() > 0 { // There is only one tagged field.
			v.take(2)
			g.hash = v.int64()
		}
	case 6:
		if g.assigned = 0; value != nil {
			g.assigned = (&flexReader{value}).int32()
		}
	case 16:
		expression := k.keyString()
		if delete(g.patterns, expression); value != nil {
			v := flexReader{value}
			topics := v.texts()
			g.patterns[expression] = fmt.Sprintf("%q by %d at %d", topics, v.int64(), v.int64())
		}
	case 5, 7, 8:
		g.readMember(kind, k.keyString(), value)
	}
	return group, nil
}

func (g *storedConsumerGroup) readMember(kind uint16, id string, value []byte) {
	if value == nil && kind == 5 {
		delete(g.members, id)
		return
	}
	m := g.members[id]
	if m == nil {
		if value == nil {
			return
		}
		m = &storedConsumer{}
		g.members[id] = m
	}
	v := flexReader{value}
	switch {
	case kind == 5:
		instance, rack, client, host := v.text(), v.text(), v.text(), v.text()
		m.topics, m.pattern = v.texts(), v.text()
		rebalance := v.int32()
		slices.Sort(m.topics)
		m.metadata = fmt.Sprintf("instance %q rack %q client %q host %q topics %q pattern %q rebalance %d assignor %q",
			instance, rack,
			client, host, m.topics, m.pattern, rebalance, v.text())
	case kind == 7:
		if m.target = nil; value != nil {
			m.target = v.partitions(nil)
		}
	case value == nil:
		m.epoch, m.previous, m.state, m.assigned, m.revoking, m.storedEpochs, m.derivedEpochs = 0, 0, 0, nil, nil, nil,
			nil
	default:
		before, previouslyAssigned := m.derivedEpochs, m.assigned
		m.epoch, m.previous, m.state = v.int32(), v.int32(), int8(v.take(1)[0])
		m.storedEpochs = map[assignedPartition]int32{}
		m.assigned, m.revoking = v.partitions(m.storedEpochs), v.partitions(m.storedEpochs)
		m.deriveEpochs(before, previouslyAssigned)
	}
}

// deriveEpochs derives the epoch in which the member received each of its partitions. A new member may have replaced
// another one, so its record is taken as is.
func (m *storedConsumer) deriveEpochs(before map[assignedPartition]int32, previouslyAssigned []assignedPartition) {
	if before == nil {
		m.derivedEpochs = m.storedEpochs
		return
	}
	m.derivedEpochs = map[assignedPartition]int32{}
	for _, p := range m.assigned {
		if m.derivedEpochs[p] = before[p]; !slices.Contains(previouslyAssigned, p) {
			m.derivedEpochs[p] = m.epoch
		}
		if m.epoch < 0 { // The static member has left. Its replacement owns the partitions from epoch 0.
			m.derivedEpochs[p] = 0
		}
	}
	for _, p := range m.revoking {
		m.derivedEpochs[p] = before[p]
	}
}

func sortedKeys[V any](m map[string]V) (keys []string) {
	for key := range m { // any order: sorted below
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}

// owners returns the member that owns, or must still revoke, each partition. conflict describes a partition with two
// owners, if there is one.
func (g *storedConsumerGroup) owners() (owner map[assignedPartition]string, conflict string) {
	owner = map[assignedPartition]string{}
	for _, id := range sortedKeys(g.members) {
		for _, p := range slices.Concat(g.members[id].assigned, g.members[id].revoking) {
			if other, taken := owner[p]; taken {
				conflict = fmt.Sprintf("partition %d of topic %s must have one owner, but is owned by "+
					"group members %s and %s",
					p.partition, p.topic, other, id)
			}
			owner[p] = id
		}
	}
	return owner, conflict
}

func (g *storedConsumerGroup) appendStored(dst []byte, id string) []byte {
	dst = fmt.Appendf(dst, "consumers %q epoch %d hash %d assigned in %d\n", id, g.epoch, g.hash, g.assigned)
	for _, expression := range sortedKeys(g.patterns) {
		dst = fmt.Appendf(dst, "pattern %q of %q: %s\n", expression, id, g.patterns[expression])
	}
	for _, name := range sortedKeys(g.members) {
		m := g.members[name]
		dst = fmt.Appendf(dst, "consumer %q of %q %s epoch %d before %d state %d assigned %s revoking %s target %s\n",
			name, id, m.metadata,
			m.epoch, m.previous, m.state, m.describe(m.assigned), m.describe(m.revoking), describePartitions(m.target))
	}
	return dst
}

// epochsAgree reports whether the stored assignment epochs match the derived ones.
func (m *storedConsumer) epochsAgree() bool {
	for p, epoch := range m.derivedEpochs { // any order: the checks are independent
		if stored, exists := m.storedEpochs[p]; !exists || stored != epoch {
			return false
		}
	}
	return len(m.storedEpochs) == len(m.derivedEpochs)
}

func (m *storedConsumer) describe(list []assignedPartition) string {
	if len(list) == 0 {
		return ""
	}
	var since []int32
	for _, p := range list {
		since = append(since, m.storedEpochs[p])
	}
	return fmt.Sprintf("%s since %v", describePartitions(list), since)
}

func describePartitions(list []assignedPartition) (text string) {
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

// subscribes reports whether any member subscribes to the topic, by name or by pattern.
func (g *storedConsumerGroup) subscribes(topic string) bool {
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
