package oracle

import (
	"fmt"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// Producer is what a log says of one, or a leader knows.
type Producer struct {
	ID    record.ProducerID
	Epoch int16
	Last  record.Offset // of its last record in that epoch; NoOffset: it has none
	Open  bool          // a transaction is
	First record.Offset // of that
}

// CheckMemory: what a leader knows of producers is what its files say, at any moment at which all is
// written. Of what is deleted it may know more.
func (l *Logs) CheckMemory(id stream.ID, now *LogState, known []Producer) {
	o := l.log(id)
	if l.named(o, now.Topic); l.damaged(o) || o.part != nil && o.part.LedDamaged {
		return
	}
	says, end := l.producersOf(o, now)
	if end != now.LogEnd {
		return // its folder is changing its place
	}
	for _, is := range says {
		i := slices.IndexFunc(known, func(p Producer) bool { return p.ID == is.ID })
		switch {
		case i < 0 && !is.Open && l.mayHaveExpired(o, is.ID):
			l.reach(mark.ProducerExpired)
		case i < 0:
			l.broken("memory",
				"%s: the log contains batches from producer %+v, but %s has no state for that producer in memory",
				o.name, is, l.node.Name)
		case !l.agrees(o, known[i], is, now.LogStart):
			l.broken("memory", "%s: producer state mismatch: the log has %+v, but node %s has %+v in memory",
				o.name, is, l.node.Name, known[i])
		}
	}
	for _, k := range known {
		if k.Last >= now.LogStart && !slices.ContainsFunc(says, func(p Producer) bool { return p.ID == k.ID }) {
			l.broken("memory",
				"partition %s: node %s has state for producer %+v in memory, but the log has no batch from that "+
					"producer",
				o.name, l.node.Name, k)
		}
	}
}

func (l *Logs) agrees(o *log, known, says Producer, start record.Offset) bool {
	if known.Open && known.First < start { // its beginning is deleted
		known.First = says.First
	}
	if known.Last < start {
		known.Last = record.NoOffset
	}
	// A marker may have arrived after the producer had expired.
	return known == says ||
		l.exempt(!says.Open && !known.Open && l.mayHaveExpired(o, says.ID), mark.ExemptExpiredProducer)
}

// producersOf reads a log from its start on, and returns where it ends.
func (l *Logs) producersOf(o *log, now *LogState) (list []Producer, end record.Offset) {
	folder := fmt.Sprintf("%s%s-%d", o.root, now.Topic, o.partition)
	names, _ := l.node.Disk.Names(folder)
	for _, path := range WrittenFiles(folder, names) {
		data, _ := l.node.Disk.Peek(path)
		for it := record.Batches(data); it.Next(); {
			b := &it.Batch
			if end = b.NextOffset(); !b.Idempotent() || end <= now.LogStart {
				continue
			}
			i := slices.IndexFunc(list, func(p Producer) bool { return p.ID == b.ProducerID })
			if i < 0 {
				i, list = len(list), append(list, Producer{ID: b.ProducerID, Last: record.NoOffset})
			}
			list[i].enter(b)
		}
	}
	return list, end
}

func (p *Producer) enter(b *record.Batch) {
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
