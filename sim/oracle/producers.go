package oracle

import (
	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// lastBatch is the last batch that a producer has in a log.
type lastBatch struct {
	epoch  int16
	offset record.Offset
}

// checkAppended: what a producer may have in a log: sequences one after another (P2), none twice
// (P1), no epoch after a later one (P3). leaps: the batch is copied from a log that compaction has
// taken others from.
func (l *Logs) checkAppended(o *log, b *record.Batch, copied, leaps bool) {
	if o.appended == nil {
		o.appended = map[record.ProducerID]record.UnixMillis{}
	}
	expired := !o.producers[b.ProducerID].open && l.mayHaveExpired(o, b.ProducerID)
	if !expired || !b.Control() { // a marker does not bring back the sequence of an expired producer
		o.appended[b.ProducerID] = l.wall
	}
	if was, known := o.producers[b.ProducerID]; known && b.Control() {
		was.open = false
		o.producers[b.ProducerID] = was
	}
	// Coordinators write offsets of a transaction without a sequence.
	if !b.Idempotent() || b.Control() || b.BaseSequence < 0 {
		return
	}
	was, known := o.producers[b.ProducerID]
	ahead := int64(b.BaseSequence) - int64(was.next) // numbers go round: 0 follows 2³¹−1
	if ahead > 1<<30 {
		ahead -= 1 << 31
	} else if ahead < -1<<30 {
		ahead += 1 << 31
	}
	switch {
	case !known, b.ProducerEpoch == was.epoch && ahead == 0, b.ProducerEpoch > was.epoch && b.BaseSequence == 0:
	case l.exempt(l.damaged(o) || o.part != nil && o.part.LedDamaged, mark.ExemptCorruptProducers):
	case l.exempt(expired, mark.ExemptExpiredProducer):
	case l.exempt(copied && l.rules.Forgets && !was.open, mark.ExemptExpiredProducer): // the leader's clock decides
	case b.ProducerEpoch < was.epoch:
		l.broken("P3", "%s: stale producer epoch: producer %d appended with epoch %d after epoch %d",
			o.name, b.ProducerID, b.ProducerEpoch, was.epoch)
	case !leaps && (b.ProducerEpoch > was.epoch && b.BaseSequence != 0 || b.ProducerEpoch == was.epoch && ahead > 0):
		l.broken("P2", "%s: sequence gap: producer %d (epoch %d) appended sequence %d, expected %d (epoch %d)", o.name,
			b.ProducerID, b.ProducerEpoch, b.BaseSequence, was.next, was.epoch)
	case b.ProducerEpoch == was.epoch && ahead < 0:
		l.broken("P1", "%s: duplicate batch: producer %d (epoch %d) appended sequence %d again at offset %d",
			o.name, b.ProducerID, b.ProducerEpoch, b.BaseSequence, b.BaseOffset)
	}
	if o.producers == nil {
		o.producers = map[record.ProducerID]sequence{}
	}
	next := record.AddSequence(b.LastSequence(), 1)
	if next < b.BaseSequence {
		l.reach(mark.SequenceWrapped)
	}
	o.producers[b.ProducerID] = sequence{b.ProducerEpoch, next, b.LastOffset(),
		b.Attributes&record.AttrTransactional != 0}
	if o.outlive == nil {
		o.outlive = map[record.ProducerID]lastBatch{}
	}
	o.outlive[b.ProducerID] = lastBatch{b.ProducerEpoch, b.LastOffset()}
}

// mayHaveExpired reports whether this node may have dropped the state of a producer. If the running process has
// appended the producer's last batch, that takes producer.id.expiration.ms on the node's clock. State that was loaded
// from the disk may be older than it looks.
func (l *Logs) mayHaveExpired(o *log, id record.ProducerID) bool {
	at, appended := o.appended[id]
	return l.rules.Forgets && (!appended || int64(l.latest-at) >= l.rules.ExpiryMs)
}

// noteUnexpired records, when a process has ended, which producers it cannot have expired.
func (l *Logs) noteUnexpired(o *log) {
	o.unexpired = map[record.ProducerID]record.Offset{}
	for id, at := range o.producers { // any order: into a map
		if at.open || !l.mayHaveExpired(o, id) {
			o.unexpired[id] = at.last
		}
	}
}

// expiredBeforeRestart reports whether an earlier process may have expired a producer after the given batch.
func (l *Logs) expiredBeforeRestart(o *log, id record.ProducerID, last record.Offset) bool {
	at, kept := o.unexpired[id]
	return l.exempt(l.rules.Forgets && (!kept || at != last), mark.ExemptExpiredProducer)
}

// checkRefused checks P2 from its other side, in a Produce that is answered at once: what follows
// upon a producer's last batch is not refused as out of order. Clients would not tell: they begin
// anew under another id.
func (l *Logs) checkRefused(s *Step) {
	ev := s.Event
	if ev.Kind != contract.EvRequest || ev.Request.Key != api.Produce {
		return
	}
	for i := range s.Effects.Replies {
		r := &s.Effects.Replies[i]
		if r.Produce == nil || r.Conn != ev.Request.Conn || r.Correlation != ev.Request.Correlation {
			continue
		}
		for j := range r.Produce.Partitions {
			p := &ev.Request.Produce.Partitions[j]
			o := l.log(stream.ID{Topic: p.TopicID, Partition: p.Partition})
			if r.Produce.Partitions[j].Err != errcode.OutOfOrderSequenceNumber || o == nil || l.damaged(o) {
				continue
			}
			was, known := o.producers[p.Batch.ProducerID]
			if known && was.epoch == p.Batch.ProducerEpoch && was.next == p.Batch.BaseSequence &&
				!l.exempt(!was.open && l.mayHaveExpired(o, p.Batch.ProducerID), mark.ExemptExpiredProducer) {
				l.broken("P2", "%s: producer %d (epoch %d) sent the expected sequence %d, but the broker rejected it "+
					"as out of order", o.name,
					p.Batch.ProducerID, was.epoch, was.next)
			}
		}
	}
}

// forgets: a leader need not know a producer whose last batch was deleted, if its log has begun
// anew behind that, as with Kafka, or is of a relaxed topic and may have lost it: then it takes any
// sequence, and who copies that takes it, too, whatever it knows itself.
func (o *log) forgets(b *record.Batch) {
	was, known := o.producers[b.ProducerID]
	if !known || o.topic == nil {
		return
	}
	switch {
	case o.topic.Durable && was.last < o.part.AnewFrom && b.BaseSequence != was.next:
		// What was deleted is there again: docs/GUARANTEES.md has this gap of exactly once.
		o.part.LedDamaged = true
		delete(o.producers, b.ProducerID)
	case !o.topic.Durable && was.last < o.part.Start:
		delete(o.producers, b.ProducerID)
	}
}

// checkOutlived: a producer whose last batch was durable is known to each later process with that
// batch or a later one, be the batch still there or deleted: its next one must be told from a retry
// (P4). What was not durable may be gone, and after a power loss so may the files that say it,
// until they are made anew.
func (l *Logs) checkOutlived(r *Recovery, o *log) {
	known := map[record.ProducerID]lastBatch{}
	for i := range r.Opened.Producers {
		last := r.Opened.Producers[i].Last() // of an epoch that began with a marker there is none
		known[last.ID] = lastBatch{last.Epoch, last.Offset}
	}
	lost := record.Offset(-1)
	for producer, was := range o.outlive { // any order: a maximum, and each for itself
		switch now, ok := known[producer]; {
		case was.offset >= o.promised:
			delete(o.outlive, producer)
		case !ok || now.epoch < was.epoch || now.epoch == was.epoch && now.offset < was.offset:
			if !l.expiredBeforeRestart(o, producer, was.offset) {
				lost = max(lost, was.offset)
			}
			delete(o.outlive, producer) // where it may be forgotten it stays so
		}
	}
	if lost >= 0 && o.pointed == l.powers && !l.node.Disk.rotIn(r.Folder) {
		l.broken("P4", "%s: log recovery lost a producer's state, although the producer's last batch (offset %d) was "+
			"on disk; the log was synced up to offset %d", o.name, lost, o.promised)
	}
}
