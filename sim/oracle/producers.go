package oracle

import (
	"cmp"
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/producer"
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

// trackProducer records a producer's batch, for the checks that its state survives (oracle P4).
func (l *Logs) trackProducer(o *log, b *record.Batch) {
	if isResetMarker(b) {
		o.lastBatches = nil
	}
	if b.Idempotent() {
		l.noteAppend(o.id, b)
	}
	// Coordinators write transactional offsets without a sequence number.
	if !b.Idempotent() || b.Control() || b.BaseSequence < 0 {
		return
	}
	if record.AddSequence(b.LastSequence(), 1) < b.BaseSequence {
		l.reach(mark.SequenceWrapped)
	}
	if o.lastBatches == nil {
		o.lastBatches = map[record.ProducerID]lastBatch{}
	}
	o.lastBatches[b.ProducerID] = lastBatch{b.ProducerEpoch, b.LastOffset()}
}

// producerClock records when a node has used the state of each producer, across restarts and truncations.
type producerClock struct {
	wall    record.UnixMillis // the node's clock at its last step
	elapsed int64             // the sum of the forward movements of that clock, in milliseconds
	uses    map[producerKey][]producerUse
}

type producerKey struct {
	log stream.ID
	id  record.ProducerID
}

// producerUse is a batch or marker of a producer that the node has appended, or whose state it has loaded.
type producerUse struct {
	last    record.Offset
	open    bool // the producer has an open transaction afterwards
	elapsed int64

	// These fields are set only for an append.
	epoch    int16
	isData   bool // it is not a marker
	isUndone bool // a truncation or a crash has removed it
}

func (c *producerClock) advance(wall record.UnixMillis) {
	c.wall, c.elapsed = wall, c.elapsed+max(int64(wall-c.wall), 0)
}

func (c *producerClock) noteUse(log stream.ID, id record.ProducerID, last record.Offset, open bool) {
	if c.uses == nil {
		c.uses = map[producerKey][]producerUse{}
	}
	key := producerKey{log, id}
	c.uses[key] = append(c.uses[key], producerUse{last: last, open: open, elapsed: c.elapsed})
}

func (c *producerClock) noteAppend(log stream.ID, b *record.Batch) {
	c.noteUse(log, b.ProducerID, b.LastOffset(), b.Attributes&record.AttrTransactional != 0 && !b.Control())
	uses := c.uses[producerKey{log, b.ProducerID}]
	use := &uses[len(uses)-1]
	use.epoch, use.isData = b.ProducerEpoch, !b.Control()
}

// noteLogEnd records the end of a log after a recovery or a truncation.
func (c *producerClock) noteLogEnd(log stream.ID, end record.Offset) {
	for key, uses := range c.uses { // any order: the producers are independent
		for i := 0; key.log == log && i < len(uses); i++ {
			uses[i].isUndone = uses[i].isUndone || uses[i].last >= end
		}
	}
}

// noteLoaded records the producers that a start or a truncation has loaded, for example from the object store.
func (c *producerClock) noteLoaded(ev *contract.Event) {
	if ev.Kind != contract.EvOpened && ev.Kind != contract.EvTruncated {
		return
	}
	if ev.Kind == contract.EvTruncated {
		c.noteLogEnd(ev.Stream, ev.Opened.LogEnd)
	}
	for i := range ev.Opened.Producers {
		e := &ev.Opened.Producers[i]
		c.noteUse(ev.Stream, e.ID, e.Last().Offset, e.Open)
	}
}

// mayHaveExpired reports whether this node may drop the state that a producer had after its batch at an offset. That
// takes producer.id.expiration.ms on the node's clock, from that batch or from the end of its transaction.
func (l *Logs) mayHaveExpired(log stream.ID, id record.ProducerID, last record.Offset) bool {
	return l.mayHaveExpiredAt(l.elapsed, log, id, last)
}

func (l *Logs) mayHaveExpiredAt(elapsed int64, log stream.ID, id record.ProducerID, last record.Offset) bool {
	uses := l.uses[producerKey{log, id}]
	i := slices.IndexFunc(uses, func(u producerUse) bool { return u.last == last })
	if !l.rules.Forgets || i < 0 {
		return l.rules.Forgets // A batch without a use is older than the run.
	}
	ended := slices.IndexFunc(uses[i:], func(u producerUse) bool { return !u.open })
	return ended >= 0 && elapsed-uses[i+ended].elapsed >= cmp.Or(l.rules.ExpiryMs, producer.DefaultExpiryMs)
}

// noteCompactions records the compactions that a step starts.
func (l *Logs) noteCompactions(jobs []contract.Job) {
	for i := range jobs {
		if job := &jobs[i]; job.Kind == contract.JobCompact {
			o := l.log(job.Stream)
			o.compactedTo, o.compactedAt = max(o.compactedTo, job.Compact.To), l.elapsed
		}
	}
}

// mayBeCompacted reports whether compaction may have removed a producer's last batch. That requires that the producer
// had expired, or that the batch was not its last one at the time. An earlier producer snapshot still lists that batch.
func (l *Logs) mayBeCompacted(o *log, last producer.Last) bool {
	return last.Offset < o.compactedTo &&
		(l.mayHaveExpiredAt(o.compactedAt, o.id, last.ID, last.Offset) || l.wasSuperseded(o, last))
}

// wasSuperseded reports whether a later batch, or a marker with a higher epoch, had replaced a producer's last batch
// before a compaction started, and the log has lost that replacement since.
func (c *producerClock) wasSuperseded(o *log, last producer.Last) bool {
	return slices.ContainsFunc(c.uses[producerKey{o.id, last.ID}], func(u producerUse) bool {
		replaces := u.last > last.Offset && (u.isData || u.epoch > last.Epoch)
		return replaces && u.isUndone && u.elapsed <= o.compactedAt
	})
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
	for id, was := range o.lastBatches { // any order: a maximum, and independent deletions
		switch now, ok := known[id]; {
		case was.offset >= o.everDurable:
			delete(o.lastBatches, id)
		case !ok || now.epoch < was.epoch || now.epoch == was.epoch && now.offset < was.offset:
			if !l.mayHaveExpired(o.id, id, was.offset) {
				lost = max(lost, was.offset)
			}
			delete(o.lastBatches, id) // Once the producer may have been forgotten, it stays forgotten.
		}
	}
	if lost >= 0 && o.powerLossesAtCheckpoint == l.powerLosses && !l.node.Disk.HasCorruptFile(r.Folder) {
		l.fail("P4", "%s: log recovery lost a producer's state, although the producer's last batch (offset %d) was "+
			"on disk; the log was synced up to offset %d", o.name, lost, o.everDurable)
	}
}
