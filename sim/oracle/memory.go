package oracle

import (
	"fmt"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// Producer is the state of a producer, according to a log or to its leader.
type Producer struct {
	ID    record.ProducerID
	Epoch int16
	Last  record.Offset // offset of its last record in that epoch, or NoOffset
	Open  bool          // it has an open transaction
	First record.Offset // first offset of that transaction
}

// CheckMemory verifies that a leader's producer state matches its log files. It can run whenever all appends have been
// written. The leader may also remember producers whose records are deleted.
func (l *Logs) CheckMemory(id stream.ID, now *LogState, known []Producer) {
	o := l.log(id)
	if l.setTopic(o, now.Topic); l.damaged(o) || o.part != nil && o.part.LedDamaged {
		return
	}
	inLog, end := l.producersOf(o, now)
	if end != now.LogEnd {
		return // The partition is moving to another log directory.
	}
	for _, is := range inLog {
		i := slices.IndexFunc(known, func(p Producer) bool { return p.ID == is.ID })
		switch {
		case i < 0 && !is.Open && l.mayHaveExpired(o, is.ID):
			l.reach(mark.ProducerExpired)
		case i < 0:
			l.fail("memory",
				"%s: the log contains batches from producer %+v, but %s has no state for that producer in memory",
				o.name, is, l.node.Name)
		case !l.agrees(o, known[i], is, now.LogStart):
			l.fail("memory", "%s: producer state mismatch: the log has %+v, but node %s has %+v in memory",
				o.name, is, l.node.Name, known[i])
		}
	}
	for _, k := range known {
		if k.Last >= now.LogStart && !slices.ContainsFunc(inLog, func(p Producer) bool { return p.ID == k.ID }) {
			l.fail("memory",
				"partition %s: node %s has state for producer %+v in memory, but the log has no batch from that "+
					"producer",
				o.name, l.node.Name, k)
		}
	}
}

func (l *Logs) agrees(o *log, known, inLog Producer, start record.Offset) bool {
	if known.Open && known.First < start { // The start of the transaction has been deleted.
		known.First = inLog.First
	}
	if known.Last < start {
		known.Last = record.NoOffset
	}
	// A marker may have arrived after the producer had expired.
	return known == inLog ||
		l.exempt(!inLog.Open && !known.Open && l.mayHaveExpired(o, inLog.ID), mark.ExemptExpiredProducer)
}

// producersOf rebuilds the producer state from the whole log, and returns it with the log's end offset.
func (l *Logs) producersOf(o *log, now *LogState) (list []Producer, end record.Offset) {
	dir := fmt.Sprintf("%s%s-%d", o.root, now.Topic, o.partition)
	names, _ := l.node.Disk.Names(dir)
	for _, path := range WrittenFiles(dir, names) {
		data, _ := l.node.Disk.Peek(path)
		for it := record.Batches(data); it.Next(); {
			b := &it.Batch
			if end = b.NextOffset(); !b.Idempotent() || end <= now.LogStart {
				continue
			}
			if isResetMarker(b) {
				list = nil
			}
			i := slices.IndexFunc(list, func(p Producer) bool { return p.ID == b.ProducerID })
			if i < 0 {
				i, list = len(list), append(list, Producer{ID: b.ProducerID, Last: record.NoOffset})
			}
			list[i].apply(b)
		}
	}
	return list, end
}

func (p *Producer) apply(b *record.Batch) {
	if b.ProducerEpoch != p.Epoch {
		p.Epoch, p.Last = b.ProducerEpoch, record.NoOffset
	}
	if b.Control() {
		p.Open, p.First = false, 0
		return
	}
	if p.Last = b.LastOffset(); b.Attributes&record.AttrTransactional != 0 && !p.Open {
		p.Open, p.First = true, b.BaseOffset
	}
}
