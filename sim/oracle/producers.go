package oracle

import (
	"math"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// lastBatch identifies a producer's last batch in a log.
type lastBatch struct {
	epoch  int16
	offset record.Offset
}

// isResetMarker reports whether a batch makes its log forget all producers. A mirror appends one at its promotion.
func isResetMarker(b *record.Batch) bool { return b.Control() && b.ProducerID == math.MaxInt64 }

// checkAppended verifies a producer's batches in a log: sequence numbers are consecutive (oracle P2), none repeats
// (P1), and the epoch never decreases (P3). mayHaveGaps is true for a batch that is copied from a compacted log, or
// from the log of another cluster.
func (l *Logs) checkAppended(o *log, b *record.Batch, copied, mayHaveGaps bool) {
	if isResetMarker(b) {
		o.producers, o.lastBatches, o.appended = nil, nil, nil
	}
	if o.appended == nil {
		o.appended = map[record.ProducerID]record.UnixMillis{}
	}
	expired := !o.producers[b.ProducerID].open && l.mayHaveExpired(o, b.ProducerID)
	if !expired || !b.Control() { // A marker does not restore the sequence of an expired producer.
		o.appended[b.ProducerID] = l.wall
	}
	if was, known := o.producers[b.ProducerID]; known && b.Control() {
		was.open = false
		o.producers[b.ProducerID] = was
	}
	// Coordinators write transactional offsets without a sequence number.
	if !b.Idempotent() || b.Control() || b.BaseSequence < 0 {
		return
	}
	was, known := o.producers[b.ProducerID]
	ahead := int64(b.BaseSequence) - int64(was.next) // Sequence numbers wrap around from 2³¹−1 to 0.
	if ahead > 1<<30 {
		ahead -= 1 << 31
	} else if ahead < -1<<30 {
		ahead += 1 << 31
	}
	switch {
	case !known, b.ProducerEpoch == was.epoch && ahead == 0, b.ProducerEpoch > was.epoch && b.BaseSequence == 0:
	case l.exempt(l.damaged(o) || o.part != nil && o.part.LedDamaged, mark.ExemptCorruptProducers):
	case l.exempt(expired, mark.ExemptExpiredProducer):
	// Expiration depends on the leader's clock.
	case l.exempt(copied && l.rules.Forgets && !was.open, mark.ExemptExpiredProducer):
	case b.ProducerEpoch < was.epoch:
		l.fail("P3", "%s: stale producer epoch: producer %d appended with epoch %d after epoch %d",
			o.name, b.ProducerID, b.ProducerEpoch, was.epoch)
	case !mayHaveGaps &&
		(b.ProducerEpoch > was.epoch && b.BaseSequence != 0 || b.ProducerEpoch == was.epoch && ahead > 0):
		l.fail("P2", "%s: sequence gap: producer %d (epoch %d) appended sequence %d, expected %d (epoch %d)", o.name,
			b.ProducerID, b.ProducerEpoch, b.BaseSequence, was.next, was.epoch)
	case b.ProducerEpoch == was.epoch && ahead < 0:
		l.fail("P1", "%s: duplicate batch: producer %d (epoch %d) appended sequence %d again at offset %d",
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
	if o.lastBatches == nil {
		o.lastBatches = map[record.ProducerID]lastBatch{}
	}
	o.lastBatches[b.ProducerID] = lastBatch{b.ProducerEpoch, b.LastOffset()}
}

// forgetBeforeRejoin drops the state of a producer when it appends its first batch after a mirror's rejoin. The source
// may have deleted the offsets that the local log holds, and may have had another producer with the same ID there.
func (o *log) forgetBeforeRejoin(img *image.Image, op *contract.DiskOp) {
	if img == nil {
		return
	}
	for _, cut := range img.Mirrored(op.Stream.Topic).Partition(op.Stream.Partition).Cuts {
		if o.producers[op.Batch.ProducerID].last < cut.Offset && cut.Offset <= op.Batch.BaseOffset {
			delete(o.producers, op.Batch.ProducerID)
		}
	}
}

// forgetDeletedByMirror drops the state of a producer whose last batch a mirror has deleted because its source did. The
// source may have replaced that batch after an unclean election, and a mirror cannot compare deleted offsets.
func (o *log) forgetDeletedByMirror(core Core, img *image.Image, op *contract.DiskOp) {
	if img == nil || img.Mirrored(op.Stream.Topic) == nil {
		return
	}
	was, known := o.producers[op.Batch.ProducerID]
	if state, ok := core.Look(op.Stream); ok && known && was.last < state.LogStart {
		delete(o.producers, op.Batch.ProducerID)
	}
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
	for id, at := range o.producers { // any order: the loop only fills a map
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

// checkSequenceErrors checks the converse of oracle P2 on a Produce request that gets an immediate response: a batch
// with the expected sequence number must not be rejected as out of order. Clients would hide such an error, because
// they continue with a new producer ID.
func (l *Logs) checkSequenceErrors(s *Step) {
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
				l.fail("P2", "%s: producer %d (epoch %d) sent the expected sequence %d, but the broker rejected it "+
					"as out of order", o.name,
					p.Batch.ProducerID, was.epoch, was.next)
			}
		}
	}
}

// forgetDeletedProducer drops the state of a producer that the leader may not know because its last batch was deleted.
// As in Kafka, that happens if the leader's log restarted after that batch. It also happens if a topic without fsync
// lost the state. The leader then accepts any sequence number, and so do its followers.
func (o *log) forgetDeletedProducer(b *record.Batch) {
	was, known := o.producers[b.ProducerID]
	if !known || o.topic == nil {
		return
	}
	switch {
	case o.topic.Durable && was.last < o.part.AnewFrom && b.BaseSequence != was.next:
		// A deleted record may be appended again. docs/concepts/guarantees.md describes this limit of exactly-once
		// delivery.
		o.part.LedDamaged = true
		delete(o.producers, b.ProducerID)
	case !o.topic.Durable && was.last < o.part.Start:
		delete(o.producers, b.ProducerID)
	}
}

// checkProducersSurvive verifies that every later process knows a producer whose last batch was durable, with that
// batch or a later one, even if the batch is deleted. Otherwise it could not distinguish the producer's next batch from
// a retry (oracle P4). State that was not durable may be lost. After a power loss, so may the snapshot files, until
// they are rewritten.
func (l *Logs) checkProducersSurvive(r *Recovery, o *log) {
	known := map[record.ProducerID]lastBatch{}
	for i := range r.Opened.Producers {
		last := r.Opened.Producers[i].Last() // An epoch that started with a marker has no last batch.
		known[last.ID] = lastBatch{last.Epoch, last.Offset}
	}
	lost := record.Offset(-1)
	for producer, was := range o.lastBatches { // any order: a maximum, and independent deletions
		switch now, ok := known[producer]; {
		case was.offset >= o.everDurable:
			delete(o.lastBatches, producer)
		case !ok || now.epoch < was.epoch || now.epoch == was.epoch && now.offset < was.offset:
			if !l.expiredBeforeRestart(o, producer, was.offset) {
				lost = max(lost, was.offset)
			}
			delete(o.lastBatches, producer) // Once the producer may have been forgotten, it stays forgotten.
		}
	}
	if lost >= 0 && o.powerLossesAtCheckpoint == l.powerLosses && !l.node.Disk.hasCorruptFile(r.Folder) {
		l.fail("P4", "%s: log recovery lost a producer's state, although the producer's last batch (offset %d) was "+
			"on disk; the log was synced up to offset %d", o.name, lost, o.everDurable)
	}
}
