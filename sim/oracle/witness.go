package oracle

import (
	"cmp"
	"slices"
	"strconv"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// Witness checks flight recordings of real nodes. It sees events and outputs but no disk contents, may start at any
// step, and processes the nodes one after another. Its checks are therefore weaker than those of the other oracles,
// although they use the same names. In particular, it trusts a disk's report of a sync.
type Witness struct {
	findings
	life        uint32
	logs        map[stream.ID]*observedLog
	produces    map[[2]uint64]*contract.Request // keyed by connection and correlation ID
	leaderships map[stream.ID]map[record.Epoch]*leadership
	unclean     map[string]bool // topics whose leaders may lack records
	// Acknowledged is the number of acknowledged batches that it has checked.
	Acknowledged int
}

// observedLog is the state of a log within one process.
type observedLog struct {
	synced       record.Offset // NoOffset if unknown
	fsyncFrom    record.Offset // all batches from this offset on were appended while the topic used fsync
	leadership   *leadership   // nil if the node is not the leader
	fetchOffsets map[record.NodeID]record.Offset
	producers    map[record.ProducerID]seenProducer
}

type seenProducer struct {
	sequence
	at contract.Instant
}

// leadership is one leader epoch of a partition.
type leadership struct {
	name, topic  string
	node         record.NodeID
	epoch        record.Epoch
	startOffset  record.Offset // the log end offset when it was first observed
	acknowledged record.Offset // end of the records acknowledged with acks=all and fsync
}

// NewWitness returns the checker for recordings.
func NewWitness(run Run) *Witness {
	return &Witness{findings: findings{run}, leaderships: map[stream.ID]map[record.Epoch]*leadership{},
		unclean: map[string]bool{}}
}

// Replayed is one step of a replay. Its Image is the committed metadata after the step.
type Replayed struct {
	Step
	Now     contract.Instant
	Durable func(stream.ID) bool // reports whether the topic uses fsync
}

// Observe checks one step. Life must change whenever steps are missing before it.
func (w *Witness) Observe(s *Replayed) {
	if w.logs == nil || s.Life != w.life {
		w.life, w.logs, w.produces = s.Life, map[stream.ID]*observedLog{}, map[[2]uint64]*contract.Request{}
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
			fetchOffsets := w.log(stream.ID{Topic: p.TopicID, Partition: p.Partition}).fetchOffsets
			fetchOffsets[ev.Request.Fetch.ReplicaID] = max(fetchOffsets[ev.Request.Fetch.ReplicaID], p.Offset)
		}
	}
	for _, note := range s.Effects.Notes {
		if note.Kind == contract.NoteUnclean || note.Kind == contract.NoteDamaged {
			w.unclean[note.Fields[0].Value] = true
		}
	}
	for i := range s.Effects.Disk {
		w.observeDiskOp(s, &s.Effects.Disk[i])
	}
	for i := range s.Effects.Replies {
		r := &s.Effects.Replies[i]
		key := [2]uint64{uint64(r.Conn), uint64(r.Correlation)}
		if q := w.produces[key]; q != nil && r.Produce != nil {
			delete(w.produces, key)
			w.checkAcks(s, q, r)
		}
	}
}

func (w *Witness) log(id stream.ID) *observedLog {
	if w.logs[id] == nil {
		w.logs[id] = &observedLog{synced: record.NoOffset, fetchOffsets: map[record.NodeID]record.Offset{},
			producers: map[record.ProducerID]seenProducer{}}
	}
	return w.logs[id]
}

// minProducerRetention is how long a node is certain to remember a producer, in nanoseconds. It is short because a node
// may be configured to expire producers soon.
const minProducerRetention = 1_000_000_000

func (w *Witness) observeDiskOp(s *Replayed, op *contract.DiskOp) {
	l, b := w.log(op.Stream), &op.Batch
	t, _ := s.Image.TopicByID(op.Stream.Topic)
	switch state, _ := s.Core.Look(op.Stream); {
	case op.Kind == contract.DiskTruncate || op.Kind == contract.DiskDelete || op.Kind == contract.DiskCreate:
		clear(l.producers)
		return
	case op.Kind != contract.DiskAppend || PartitionIn(s.Image, op.Stream) == nil || !state.Leading:
		return
	case l.leadership == nil || l.leadership.epoch != b.LeaderEpoch:
		clear(l.producers)
		l.leadership, l.fsyncFrom = w.recordLeadership(s, op.Stream, t.Name, b), b.BaseOffset
	}
	if !s.Durable(op.Stream) {
		l.fsyncFrom = b.NextOffset()
	}
	if isResetMarker(b) {
		clear(l.producers)
	}
	if !b.Idempotent() || b.Control() || b.BaseSequence < 0 {
		return
	}
	was, known := l.producers[b.ProducerID]
	switch {
	case !known || s.Now-was.at > minProducerRetention:
	case b.ProducerEpoch < was.epoch:
		w.fail("P3", "%s: stale producer epoch: producer %d appended with epoch %d after epoch %d",
			l.leadership.name, b.ProducerID, b.ProducerEpoch, was.epoch)
	case b.ProducerEpoch > was.epoch || b.BaseSequence == was.next:
	case (b.BaseSequence-was.next)&(1<<30) != 0: // Sequence numbers wrap around.
		w.fail("P1", "%s: duplicate batch: producer %d appended sequence %d again at offset %d",
			l.leadership.name, b.ProducerID, b.BaseSequence, b.BaseOffset)
	default:
		w.fail("P2", "%s: sequence gap: producer %d appended sequence %d, expected %d", l.leadership.name,
			b.ProducerID,
			b.BaseSequence, was.next)
	}
	next := record.AddSequence(b.LastSequence(), 1)
	l.producers[b.ProducerID] = seenProducer{sequence{b.ProducerEpoch, next, b.LastOffset(), false}, s.Now}
}

// recordLeadership records the first batch that a leader is seen to append in its epoch.
func (w *Witness) recordLeadership(s *Replayed, id stream.ID, topic string, b *record.Batch) *leadership {
	if w.leaderships[id] == nil {
		w.leaderships[id] = map[record.Epoch]*leadership{}
	}
	r := w.leaderships[id][b.LeaderEpoch]
	if r == nil {
		r = &leadership{name: topic + "-" + strconv.Itoa(int(id.Partition)), topic: topic, node: s.Node,
			epoch: b.LeaderEpoch, startOffset: b.BaseOffset}
		w.leaderships[id][b.LeaderEpoch] = r
	}
	if r.node != s.Node {
		w.fail("R8", "%s: nodes %d and %d both appended as leader in epoch %d", r.name, r.node, s.Node, r.epoch)
	}
	return r
}

// checkAcks checks the acknowledgements of batches that the current leadership appended.
func (w *Witness) checkAcks(s *Replayed, q *contract.Request, reply *contract.Reply) {
	for i := range min(len(reply.Produce.Partitions), len(q.Produce.Partitions)) {
		sent, result := &q.Produce.Partitions[i], &reply.Produce.Partitions[i]
		id := stream.ID{Topic: sent.TopicID, Partition: sent.Partition}
		l, end := w.log(id), result.BaseOffset+record.Offset(sent.Batch.LastOffsetDelta)+1
		p := PartitionIn(s.Image, id)
		if result.Err != errcode.None || q.Produce.Acks == 0 || l.leadership == nil ||
			result.BaseOffset < l.leadership.startOffset ||
			p == nil || p.LeaderEpoch != l.leadership.epoch {
			continue
		}
		if w.Acknowledged++; !s.Durable(id) || result.BaseOffset < l.fsyncFrom {
			continue
		}
		if l.synced != record.NoOffset && l.synced < end {
			w.fail("R9",
				"%s: node %d acknowledged records up to offset %d, but had synced its log to disk only up to offset %d",
				l.leadership.name,
				s.Node, end, l.synced)
		}
		if q.Produce.Acks != -1 {
			continue
		}
		l.leadership.acknowledged = max(l.leadership.acknowledged, end)
		for _, member := range p.Isr {
			if fetchOffset, known := l.fetchOffsets[member]; known && fetchOffset < end {
				w.fail("R5", "%s: node %d acknowledged up to offset %d with acks=all, but ISR member %d had "+
					"replicated only up to %d", l.leadership.name, s.Node, end, member, fetchOffset)
			}
		}
	}
}

// End runs the check that needs all nodes: each leader has everything that was acknowledged before its epoch (oracle
// R1).
func (w *Witness) End() {
	for _, id := range sortedKeysBy(w.leaderships, stream.ID.Compare) {
		var highest *leadership
		for _, epoch := range sortedKeysBy(w.leaderships[id], cmp.Compare) {
			r := w.leaderships[id][epoch]
			if highest != nil && r.startOffset < highest.acknowledged && !w.unclean[r.topic] {
				w.fail("R1", "%s: acknowledged records were lost: node %d had acknowledged records up to offset "+
					"%d, but the new leader, node %d (epoch %d), resumed writing at offset %d",
					r.name, highest.node, highest.acknowledged, r.node, r.epoch, r.startOffset)
			}
			if highest == nil || r.acknowledged > highest.acknowledged {
				highest = r
			}
		}
	}
}

func sortedKeysBy[K comparable, V any](m map[K]V, compare func(a, b K) int) (keys []K) {
	for k := range m { // any order: sorted below
		keys = append(keys, k)
	}
	slices.SortFunc(keys, compare)
	return keys
}

// sequence is the latest state of a producer.
type sequence struct {
	epoch int16
	next  int32
	last  record.Offset
	open  bool // it has an open transaction, so it cannot expire
}
