package oracle

import (
	"math"

	"odradek/core/record"
	"odradek/sim/mark"
)

// lastBatch identifies a producer's last batch in a log.
type lastBatch struct {
	epoch  int16
	offset record.Offset
}

// isResetMarker reports whether a batch makes its log forget all producers. A mirror appends one at its promotion.
func isResetMarker(b *record.Batch) bool { return b.Control() && b.ProducerID == math.MaxInt64 }

// trackProducer records a producer's batch, for the checks that its state survives (oracle P4).
func (l *Logs) trackProducer(o *log, b *record.Batch) {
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
	if o.producers == nil {
		o.producers = map[record.ProducerID]producerTail{}
	}
	if record.AddSequence(b.LastSequence(), 1) < b.BaseSequence {
		l.reach(mark.SequenceWrapped)
	}
	o.producers[b.ProducerID] = producerTail{b.LastOffset(), b.Attributes&record.AttrTransactional != 0}
	if o.lastBatches == nil {
		o.lastBatches = map[record.ProducerID]lastBatch{}
	}
	o.lastBatches[b.ProducerID] = lastBatch{b.ProducerEpoch, b.LastOffset()}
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
