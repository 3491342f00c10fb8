package oracle

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
)

// Records judges what clients gave, what they were told, and what they read. It knows nothing of
// cores and disks, only what a user could write down, and how often the power failed: a relaxed
// topic may lose records then, and only then.
type Records struct {
	findings
	rules   Rules
	clients []Client
	alone   bool // there is one node
	cluster Cluster
	parts   [][]readPartition
	given   [][]given // by client, in the order given
	names   map[string]place
	acked   int
	read    int
	powers  int // power losses so far
	scratch []byte
}

// Client is how a client produces.
type Client struct {
	Name       string
	Topic      int
	Acks       int16
	Idempotent bool
	InFlight   int
}

// Cluster is what judges of records ask the run.
type Cluster interface {
	Ledger
	// LeaderEpoch is the latest of a partition that anybody has published.
	LeaderEpoch(topic string, partition int32) record.Epoch
	// Deposed reports whether a node still leads a partition that another one leads by now.
	Deposed(topic string, partition int32) bool
	// Overrun reports whether somebody has led a relaxed partition without committed batches, as
	// too many had lost them.
	Overrun(topic string, partition int32) bool
	// LogStart is where a partition begins.
	LogStart(topic string, partition int32) record.Offset
	// Unclear reports whether a client does not know what became of some batch.
	Unclear(client int, partition int32) bool
	// WasFull reports whether a disk has had no room.
	WasFull() bool
}

// readPartition is a client's partition as readers have seen it.
type readPartition struct {
	*Partition
	served byOffset
	last   []LastRead // what the last reader read, in order
}

// byOffset holds records by offset. Behind a damaged end a log may go on far away.
type byOffset struct {
	near []readRecord
	far  map[record.Offset]*readRecord
}

// nearMax bounds the offsets that lie close together.
const nearMax = 1 << 20

func (b *byOffset) at(offset record.Offset) *readRecord {
	if offset < nearMax {
		for int(offset) >= len(b.near) {
			b.near = append(b.near, readRecord{})
		}
		return &b.near[offset]
	}
	if b.far == nil {
		b.far = map[record.Offset]*readRecord{}
	}
	if b.far[offset] == nil {
		b.far[offset] = new(readRecord)
	}
	return b.far[offset]
}

// LastRead is a record as the last reader read it.
type LastRead struct {
	Offset record.Offset
	readRecord
}

// lastAt returns what the last reader read at an offset; nothing if it read none there.
func (p *readPartition) lastAt(offset record.Offset) readRecord {
	i, ok := slices.BinarySearchFunc(p.last, offset, func(r LastRead, at record.Offset) int {
		return cmp.Compare(r.Offset, at)
	})
	if !ok {
		return readRecord{}
	}
	return p.last[i].readRecord
}

// readRecord is a record as it was read.
type readRecord struct {
	hash   uint64 // 0: never
	Name   string
	powers int // power losses before it was read
}

// given is one record that a client gave.
type given struct {
	partition int32
	name      string
	hash      uint64
	timestamp record.UnixMillis
	acked     bool
	refused   bool
	offset    record.Offset // NoOffset: the client was not told
	powers    int           // power losses before the process that acknowledged it
	before    int           // and before it was given
	safe      bool          // a clean stop has synced it
	epoch     record.Epoch  // of the partition's leader when it was given, as far as anybody knew
}

// place says where a record was given.
type place struct{ client, index int }

// NewRecords returns a judge of the records of some clients.
func NewRecords(run Run, rules Rules, clients []Client, nodes int, cluster Cluster) *Records {
	l := &Records{findings: findings{run}, rules: rules, clients: clients, alone: nodes == 1, cluster: cluster,
		names: map[string]place{}, given: make([][]given, len(clients))}
	for _, t := range rules.Topics {
		parts := make([]readPartition, t.Partitions)
		for i := range parts {
			parts[i].Partition = cluster.Partition(t.Name, int32(i))
		}
		l.parts = append(l.parts, parts)
	}
	return l
}

func (l *Records) topicOf(client int) *Topic { return &l.rules.Topics[l.clients[client].Topic] }

// Powers is how often the power has failed.
func (l *Records) Powers() int { return l.powers }

// Count returns how many records were acknowledged, and how many read.
func (l *Records) Count() (acked, read int) { return l.acked, l.read }

// Last is what the last reader has read of a partition.
func (l *Records) Last(topic int, partition int32) []LastRead { return l.parts[topic][partition].last }

// Place returns the client that gave a record, and its number there from 0; false if nobody did.
func (l *Records) Place(name string) (client, index int, ok bool) {
	at, ok := l.names[name]
	return at.client, at.index, ok
}

// Pending gives the records of a client, by number from 0, of which it was told nothing.
func (l *Records) Pending(client int, yield func(index int, partition int32)) {
	for i := range l.given[client] {
		if g := &l.given[client][i]; !g.acked && !g.refused {
			yield(i, g.partition)
		}
	}
}

// Give enters a record. id is its place in the client's order, from 1.
func (l *Records) Give(client int, id uint64, partition int32, m *proto.Message) {
	t := l.topicOf(client)
	g := given{partition: partition, name: nameOf(m.Key, m.Value), timestamp: m.Timestamp, offset: record.NoOffset,
		before: l.powers, hash: l.hash(t, m.Key, m.Value, m.Headers, m.Timestamp),
		epoch: l.cluster.LeaderEpoch(t.Name, partition)}
	if l.cluster.Deposed(t.Name, partition) {
		g.epoch = record.NoEpoch // with acks=1 it may go to the leader of before, and be lost with it
	}
	l.names[g.name] = place{client, len(l.given[client])}
	l.given[client] = append(l.given[client], g)
	if len(l.given[client]) != int(id) {
		panic("a simulated producer did not number its records consecutively from 1")
	}
}

// Delivered enters what a client was told of one record. powers counts the losses before the
// process that answered.
func (l *Records) Delivered(client int, id uint64, partition int32, offset record.Offset, code errcode.Code,
	powers int) {
	g, c := &l.given[client][id-1], &l.clients[client]
	part := &l.parts[c.Topic][g.partition]
	switch {
	case g.acked || g.refused:
		l.broken("delivery", "%s: the producer should report one delivery result for record %s, but reported two",
			c.Name, g.name)
	case partition != g.partition:
		l.broken("delivery", "%s: record %s was sent to partition %d but was delivered to partition %d",
			c.Name, g.name, g.partition, partition)
	case code != errcode.None:
		g.refused = true
		if !part.lost() { // with its batches the broker lost what it knew of the producer
			l.broken("refused", "%s: record %s was rejected with a non-retriable error: %v", c.Name, g.name, code)
		}
	default:
		g.acked, g.offset, g.powers = true, offset, powers
		l.acked++
		if (l.topicOf(client).Durable || powers == l.powers) && (c.Acks < 0 || l.alone) {
			part.AckedEnd = max(part.AckedEnd, offset+1)
		}
	}
}

// PowerLost counts a loss. Watermarks of relaxed topics prove nothing any more.
func (l *Records) PowerLost() {
	l.powers++
	for i := range l.parts {
		for j := range l.parts[i] {
			if !l.rules.Topics[i].Durable {
				l.parts[i][j].AckedEnd = 0
			}
		}
	}
}

// Stopped enters a clean stop: what was acknowledged since the last power loss is synced, but in
// directories that were given up.
func (l *Records) Stopped(lost func(topic string, partition int32) bool) {
	for i := range l.given {
		topic := l.topicOf(i).Name
		for j := range l.given[i] {
			if g := &l.given[i][j]; g.acked && g.powers == l.powers && !lost(topic, g.partition) {
				g.safe = true
			}
		}
	}
}

// Served enters one record that a reader got, and checks that its offset held the same before.
// powers counts the losses before the process that served it: a relaxed topic may serve something
// else after one.
func (l *Records) Served(topic int, partition int32, r *proto.Received, powers int) {
	l.read++
	t := &l.rules.Topics[topic]
	s := l.seen(t, r, powers)
	old := l.parts[topic][partition].served.at(r.Offset)
	// One that lost its end may lead where others had it.
	replaced := !l.alone && l.cluster.LeaderEpoch(t.Name, partition) > 0
	if old.hash != 0 && old.hash != s.hash && (t.Durable || old.powers == powers && !replaced) {
		l.broken("R4", "%s-%d: the record at offset %d changed from %q to %q between two reads",
			t.Name, partition, r.Offset, old.Name, s.Name)
	}
	if old.hash == 0 || powers >= old.powers {
		*old = s
	}
	l.checkGiven(topic, partition, r.Offset, &s)
}

// ServedLate looks at a record that has waited while the power failed: nobody knows which process
// served it.
func (l *Records) ServedLate(topic int, partition int32, r *proto.Received, powers int) {
	s := l.seen(&l.rules.Topics[topic], r, powers)
	l.checkGiven(topic, partition, r.Offset, &s)
}

// checkGiven compares a record that was read with what was given under its name (S2).
func (l *Records) checkGiven(topic int, partition int32, offset record.Offset, s *readRecord) {
	at, ok := l.names[s.Name]
	t := l.rules.Topics[topic].Name
	if !ok {
		l.broken("S2", "%s-%d: offset %d holds %q, which no client produced", t, partition, offset, s.Name)
		return
	}
	g := &l.given[at.client][at.index]
	if g.hash != s.hash || g.partition != partition || l.clients[at.client].Topic != topic {
		l.broken("S2",
			"%s-%d: offset %d holds %q, which was produced with different contents or to a different partition",
			t, partition, offset, s.Name)
	}
}

// ServedLast enters what the last reader got.
func (l *Records) ServedLast(topic int, partition int32, r *proto.Received) {
	p := &l.parts[topic][partition]
	p.last = append(p.last, LastRead{r.Offset, l.seen(&l.rules.Topics[topic], r, l.powers)})
}

func (l *Records) seen(t *Topic, r *proto.Received, powers int) readRecord {
	return readRecord{l.hash(t, r.Key, r.Value, r.Headers, r.Timestamp), nameOf(r.Key, r.Value), powers}
}

// FirstSince returns the lowest acknowledged offset below another one that holds a record at least
// as young as a timestamp; NoOffset if nobody knows any.
func (l *Records) FirstSince(topic int, partition int32, since record.UnixMillis, below record.Offset) record.Offset {
	first := record.NoOffset
	for client := range l.given {
		if l.clients[client].Topic != topic || l.rules.Topics[topic].AppendTime {
			continue
		}
		for i := range l.given[client] {
			g := &l.given[client][i]
			if g.partition == partition && g.offset >= 0 && g.offset < below && g.timestamp >= since &&
				(first < 0 || g.offset < first) {
				first = g.offset
			}
		}
	}
	return first
}

// NameOf is the part of a record that no other has.
func NameOf(r *proto.Received) string { return nameOf(r.Key, r.Value) }

func nameOf(key, value []byte) string {
	if value == nil {
		return string(key)
	}
	name, _, _ := bytes.Cut(value, []byte{0})
	return string(name)
}

// hash covers everything of a record that must come back as it was given.
func (l *Records) hash(t *Topic, key, value []byte, headers []record.Header, at record.UnixMillis) uint64 {
	if t.AppendTime {
		at = 0 // the broker's
	}
	b := fmt.Appendf(l.scratch[:0], "%d %t %t %d %d %d|", at, key == nil, value == nil, len(key), len(value),
		len(headers))
	b = append(append(b, key...), value...)
	for _, h := range headers {
		b = fmt.Appendf(b, "|%t %d %d|%s%s", h.Value == nil, len(h.Key), len(h.Value), h.Key, h.Value)
	}
	l.scratch = b
	return xxhash.Sum64(b) | 1
}
