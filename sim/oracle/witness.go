package oracle

import (
	"cmp"
	"slices"
	"strconv"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// Witness judges recordings of real nodes. It sees events and effects and no platter, may come in at
// any Step, and is shown one node after another. So it asks less than the other oracles do, under their
// names: it believes a disk that says that it has synced.
type Witness struct {
	findings
	life     uint32
	logs     map[stream.ID]*witnessed
	produces map[[2]uint64]*contract.Request // by connection and correlation id
	reigns   map[stream.ID]map[record.Epoch]*reign
	unclean  map[string]bool // topics whose leaders may lack records
	// Acknowledged is how many batches it has judged.
	Acknowledged int
}

// witnessed is a log in one process.
type witnessed struct {
	synced    record.Offset // NoOffset: not known
	durable   record.Offset // from here on all batches were appended while the topic was durable
	reign     *reign        // nil: it does not lead
	claims    map[record.NodeID]record.Offset
	producers map[record.ProducerID]heardOf
}

type heardOf struct {
	sequence
	at contract.Instant
}

// reign is one leadership of a partition.
type reign struct {
	name, topic  string
	node         record.NodeID
	epoch        record.Epoch
	begins       record.Offset // the log end when it was first seen
	acknowledged record.Offset // with acks=all, durably
}

// NewWitness returns a judge of recordings.
func NewWitness(run Run) *Witness {
	return &Witness{findings: findings{run}, reigns: map[stream.ID]map[record.Epoch]*reign{}, unclean: map[string]bool{}}
}

// Replayed is a Step of a replay. Image is the committed one behind it.
type Replayed struct {
	Step
	Now     contract.Instant
	Durable func(stream.ID) bool // the topic is not relaxed
}

// Observe takes a Step. Life is another number wherever Steps are missing before it.
func (w *Witness) Observe(s *Replayed) {
	if w.logs == nil || s.Life != w.life {
		w.life, w.logs, w.produces = s.Life, map[stream.ID]*witnessed{}, map[[2]uint64]*contract.Request{}
	}
	switch ev := s.Event; {
	case ev.Kind == contract.EvDurable || ev.Kind == contract.EvCheckpointed:
		w.log(ev.Stream).synced = max(w.log(ev.Stream).synced, ev.UpTo)
	case ev.Kind == contract.EvTruncated:
		delete(w.logs, ev.Stream)
	case ev.Kind == contract.EvRequest && ev.Request.Produce != nil:
		w.produces[[2]uint64{uint64(ev.Request.Conn), uint64(ev.Request.Correlation)}] = ev.Request
	case ev.Kind == contract.EvRequest && ev.Request.Fetch != nil && ev.Request.Fetch.ReplicaID >= 0:
		for _, p := range ev.Request.Fetch.Partitions {
			claims := w.log(stream.ID{Topic: p.TopicID, Partition: p.Partition}).claims
			claims[ev.Request.Fetch.ReplicaID] = max(claims[ev.Request.Fetch.ReplicaID], p.Offset)
		}
	}
	for _, note := range s.Effects.Notes {
		if note.Kind == contract.NoteUnclean || note.Kind == contract.NoteDamaged {
			w.unclean[note.Fields[0].Value] = true
		}
	}
	for i := range s.Effects.Disk {
		w.disk(s, &s.Effects.Disk[i])
	}
	for i := range s.Effects.Replies {
		r := &s.Effects.Replies[i]
		key := [2]uint64{uint64(r.Conn), uint64(r.Correlation)}
		if q := w.produces[key]; q != nil && r.Produce != nil {
			delete(w.produces, key)
			w.answered(s, q, r)
		}
	}
}

func (w *Witness) log(id stream.ID) *witnessed {
	if w.logs[id] == nil {
		w.logs[id] = &witnessed{synced: record.NoOffset, claims: map[record.NodeID]record.Offset{},
			producers: map[record.ProducerID]heardOf{}}
	}
	return w.logs[id]
}

func topicAndPartition(img *image.Image, id stream.ID) (*image.Topic, *image.Partition) {
	if t, ok := img.TopicByID(id.Topic); ok && int(id.Partition) < len(t.Partitions) {
		return t, t.Partitions[id.Partition]
	}
	return nil, nil
}

// forgetsIn is how long a producer is known for sure: a node may be set to forget it, too.
const forgetsIn = 1_000_000_000

func (w *Witness) disk(s *Replayed, op *contract.DiskOp) {
	l, b := w.log(op.Stream), &op.Batch
	t, _ := topicAndPartition(s.Image, op.Stream)
	switch state, _ := s.Core.Look(op.Stream); {
	case op.Kind == contract.DiskTruncate || op.Kind == contract.DiskDelete || op.Kind == contract.DiskCreate:
		clear(l.producers)
		return
	case op.Kind != contract.DiskAppend || t == nil || !state.Leading:
		return
	case l.reign == nil || l.reign.epoch != b.LeaderEpoch:
		clear(l.producers)
		l.reign, l.durable = w.begin(s, op.Stream, t.Name, b), b.BaseOffset
	}
	if !s.Durable(op.Stream) {
		l.durable = b.NextOffset()
	}
	if !b.Idempotent() || b.Control() || b.BaseSequence < 0 {
		return
	}
	was, known := l.producers[b.ProducerID]
	switch {
	case !known || s.Now-was.at > forgetsIn:
	case b.ProducerEpoch < was.epoch:
		w.broken("P3", "%s: stale producer epoch: producer %d appended with epoch %d after epoch %d",
			l.reign.name, b.ProducerID, b.ProducerEpoch, was.epoch)
	case b.ProducerEpoch > was.epoch || b.BaseSequence == was.next:
	case (b.BaseSequence-was.next)&(1<<30) != 0: // numbers go round
		w.broken("P1", "%s: duplicate batch: producer %d appended sequence %d again at offset %d",
			l.reign.name, b.ProducerID, b.BaseSequence, b.BaseOffset)
	default:
		w.broken("P2", "%s: sequence gap: producer %d appended sequence %d, expected %d", l.reign.name, b.ProducerID,
			b.BaseSequence, was.next)
	}
	next := record.AddSequence(b.LastSequence(), 1)
	l.producers[b.ProducerID] = heardOf{sequence{b.ProducerEpoch, next, b.LastOffset(), false}, s.Now}
}

// begin takes the first batch that a leader is seen to append in its epoch.
func (w *Witness) begin(s *Replayed, id stream.ID, topic string, b *record.Batch) *reign {
	if w.reigns[id] == nil {
		w.reigns[id] = map[record.Epoch]*reign{}
	}
	r := w.reigns[id][b.LeaderEpoch]
	if r == nil {
		r = &reign{name: topic + "-" + strconv.Itoa(int(id.Partition)), topic: topic, node: s.Node,
			epoch: b.LeaderEpoch, begins: b.BaseOffset}
		w.reigns[id][b.LeaderEpoch] = r
	}
	if r.node != s.Node {
		w.broken("R8", "%s: nodes %d and %d both appended as leader in epoch %d", r.name, r.node, s.Node, r.epoch)
	}
	return r
}

// answered judges acknowledgements of what this leadership has appended.
func (w *Witness) answered(s *Replayed, q *contract.Request, reply *contract.Reply) {
	for i := range min(len(reply.Produce.Partitions), len(q.Produce.Partitions)) {
		given, result := &q.Produce.Partitions[i], &reply.Produce.Partitions[i]
		id := stream.ID{Topic: given.TopicID, Partition: given.Partition}
		l, end := w.log(id), result.BaseOffset+record.Offset(given.Batch.LastOffsetDelta)+1
		_, p := topicAndPartition(s.Image, id)
		if result.Err != errcode.None || q.Produce.Acks == 0 || l.reign == nil || result.BaseOffset < l.reign.begins ||
			p == nil || p.LeaderEpoch != l.reign.epoch {
			continue
		}
		if w.Acknowledged++; !s.Durable(id) || result.BaseOffset < l.durable {
			continue
		}
		if l.synced != record.NoOffset && l.synced < end {
			w.broken("R9",
				"%s: node %d acknowledged records up to offset %d, but had synced its log to disk only up to offset %d",
				l.reign.name,
				s.Node, end, l.synced)
		}
		if q.Produce.Acks != -1 {
			continue
		}
		l.reign.acknowledged = max(l.reign.acknowledged, end)
		for _, member := range p.Isr {
			if claim, known := l.claims[member]; known && claim < end {
				w.broken("R5", "%s: node %d acknowledged up to offset %d with acks=all, but ISR member %d had "+
					"replicated only up to %d", l.reign.name, s.Node, end, member, claim)
			}
		}
	}
}

// End judges what only all nodes together show: who leads has all that was acknowledged before (R1).
func (w *Witness) End() {
	for _, id := range keysBy(w.reigns, stream.ID.Compare) {
		var most *reign
		for _, epoch := range keysBy(w.reigns[id], cmp.Compare) {
			r := w.reigns[id][epoch]
			if most != nil && r.begins < most.acknowledged && !w.unclean[r.topic] {
				w.broken("R1", "%s: acknowledged records were lost: node %d had acknowledged records up to offset "+
					"%d, but the new leader, node %d (epoch %d), resumed writing at offset %d",
					r.name, most.node, most.acknowledged, r.node, r.epoch, r.begins)
			}
			if most == nil || r.acknowledged > most.acknowledged {
				most = r
			}
		}
	}
}

func keysBy[K comparable, V any](m map[K]V, compare func(a, b K) int) (keys []K) {
	for k := range m { // any order: sorted below
		keys = append(keys, k)
	}
	slices.SortFunc(keys, compare)
	return keys
}
