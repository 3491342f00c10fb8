package recording

import (
	"encoding/binary"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// Most events of a busy node repeat an earlier one but for some numbers: a producer's next request, and
// a log's next end. To visit each of their fields by its type would be most of the recorder's time. So
// they are written as those numbers alone, each as it differs from the last:
//
//	end     = time, log, generation, offset
//	produce = time, connection, correlation, sent, frame, count, (log, the header of a batch)…
//
// All else, every text among it, is that of an event that the piece has whole.

const (
	senderSlots = 1024
	logsMost    = 1 << 16
)

// repeats is what writer and reader both know of a piece.
type repeats struct {
	now     contract.Now
	senders [senderSlots]*sender // by connection
	numbers map[stream.ID]*knownLog
	logs    []*knownLog
	last    *knownLog // that was looked up
}

// sender is the last whole Produce request of a connection.
type sender struct {
	conn              contract.ConnID  // as the event has it
	request           contract.Request // without what changes
	produce           api.ProduceRequest
	correlation, sent int32
}

type knownLog struct {
	id     stream.ID
	number int
	topic  string
	upTo   record.Offset
	batch  record.Batch // without Data
}

func steady(r *contract.Request) contract.Request {
	s := *r
	s.Correlation, s.Sent, s.Frame, s.Produce = 0, 0, 0, nil
	return s
}

// learn takes note of an event that is written whole.
func (rs *repeats) learn(ev *contract.Event) {
	if ev.Kind == contract.EvWritten || ev.Kind == contract.EvDurable {
		rs.enter(ev.Stream)
	}
	if ev.Kind != contract.EvRequest || ev.Request.Produce == nil {
		return
	}
	r := ev.Request
	s := &sender{ev.Conn, steady(r), *r.Produce, r.Correlation, r.Sent}
	s.produce.Partitions, rs.senders[r.Conn%senderSlots] = nil, s
	for i := range r.Produce.Partitions {
		if p := &r.Produce.Partitions[i]; p.Err == 0 {
			if l := rs.enter(stream.ID{Topic: p.TopicID, Partition: p.Partition}); l != nil {
				l.topic = p.Topic
			}
		}
	}
}

// enter returns a log, which is new if there is room; else nil.
func (rs *repeats) enter(id stream.ID) *knownLog {
	l := rs.find(id)
	if l == nil && len(rs.logs) < logsMost {
		if l = (&knownLog{id: id, number: len(rs.logs)}); rs.numbers == nil {
			rs.numbers = map[stream.ID]*knownLog{}
		}
		rs.numbers[id], rs.logs = l, append(rs.logs, l)
	}
	return l
}

func (rs *repeats) find(id stream.ID) *knownLog {
	if rs.last == nil || rs.last.id != id {
		rs.last = rs.numbers[id]
	}
	return rs.last
}

// append writes an event if it is a repeat; else it returns nil, and nothing has changed.
func (rs *repeats) append(dst []byte, now contract.Now, ev *contract.Event) []byte {
	switch ev.Kind {
	case contract.EvWritten:
		return rs.appendEnd(append(dst, tagWritten), now, ev)
	case contract.EvDurable:
		return rs.appendEnd(append(dst, tagDurable), now, ev)
	case contract.EvRequest:
		if s := rs.senderOf(ev); s != nil {
			return rs.appendProduce(append(dst, tagProduce), now, s, ev.Request)
		}
	}
	return nil
}

type integer interface {
	~int16 | ~int32 | ~int64 | ~uint16 | ~uint32 | ~uint64
}

// delta appends how a number differs from the last one, which it becomes.
func delta[N integer](dst []byte, last *N, now N) []byte {
	d := int64(now) - int64(*last)
	*last = now
	return binary.AppendVarint(dst, d)
}

func (rs *repeats) appendTime(dst []byte, now contract.Now) []byte {
	return delta(delta(dst, &rs.now.Mono, now.Mono), &rs.now.Wall, now.Wall)
}

func (rs *repeats) appendEnd(dst []byte, now contract.Now, ev *contract.Event) []byte {
	l := rs.find(ev.Stream)
	if l == nil || *ev != (contract.Event{Kind: ev.Kind, Stream: ev.Stream, Generation: ev.Generation, UpTo: ev.UpTo}) {
		return nil
	}
	dst = binary.AppendVarint(rs.appendTime(dst, now), int64(l.number))
	return delta(binary.AppendVarint(dst, int64(ev.Generation)), &l.upTo, ev.UpTo)
}

// senderOf returns the sender whose request an event repeats; nil: it is no repeat.
func (rs *repeats) senderOf(ev *contract.Event) *sender {
	r := ev.Request
	s, q := rs.senders[r.Conn%senderSlots], r.Produce
	if s == nil || q == nil || len(q.Partitions) == 0 || steady(r) != s.request ||
		*ev != (contract.Event{Kind: ev.Kind, Conn: s.conn, Request: r}) || q.Acks != s.produce.Acks ||
		q.TimeoutMs != s.produce.TimeoutMs || q.TransactionalID != s.produce.TransactionalID {
		return nil
	}
	for i := range q.Partitions {
		p := &q.Partitions[i]
		l := rs.find(stream.ID{Topic: p.TopicID, Partition: p.Partition})
		if l == nil || l.topic != p.Topic || p.Err != 0 || p.Message != "" || p.Errors != nil || p.NoBatch ||
			p.Batch.Size == 0 || len(p.Batch.Data) != int(p.Batch.Size) {
			return nil
		}
	}
	return s
}

func (rs *repeats) appendProduce(dst []byte, now contract.Now, s *sender, r *contract.Request) []byte {
	dst = binary.AppendVarint(rs.appendTime(dst, now), int64(r.Conn%senderSlots))
	dst = delta(delta(dst, &s.correlation, r.Correlation), &s.sent, r.Sent)
	dst = binary.AppendVarint(binary.AppendVarint(dst, int64(r.Frame)), int64(len(r.Produce.Partitions)))
	for i := range r.Produce.Partitions {
		p := &r.Produce.Partitions[i]
		l := rs.find(stream.ID{Topic: p.TopicID, Partition: p.Partition})
		was, b := &l.batch, &p.Batch
		dst = binary.AppendVarint(dst, int64(l.number))
		dst = delta(dst, &was.BaseOffset, b.BaseOffset)
		dst = delta(dst, &was.LeaderEpoch, b.LeaderEpoch)
		dst = delta(dst, &was.LastOffsetDelta, b.LastOffsetDelta)
		dst = delta(dst, &was.Count, b.Count)
		dst = delta(dst, &was.Attributes, b.Attributes)
		dst = delta(dst, &was.BaseTimestamp, b.BaseTimestamp)
		dst = delta(dst, &was.MaxTimestamp, b.MaxTimestamp)
		dst = delta(dst, &was.ProducerID, b.ProducerID)
		dst = delta(dst, &was.ProducerEpoch, b.ProducerEpoch)
		dst = delta(dst, &was.BaseSequence, b.BaseSequence)
		dst = delta(dst, &was.Size, b.Size)
		dst = binary.AppendVarint(dst, int64(b.Frame-r.Frame))
		dst = binary.LittleEndian.AppendUint32(dst, b.CRC)
	}
	return dst
}
