package recording

import (
	"encoding/binary"
	"fmt"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/recording/values"
	"odradek/core/stream"
)

// numbers reads the numbers of a repeat. After a failure, it returns zeros.
type numbers struct {
	*values.Decoder
	failed bool
	zeros  uint16 // a bitmap of the next numbers that are 0 and were omitted
}

// sparse reads the bitmap of count numbers that appendSparse wrote.
func (in *numbers) sparse(count int) {
	if in.failed = in.failed || len(in.Bytes) < 2; !in.failed {
		in.zeros, in.Bytes = ^binary.LittleEndian.Uint16(in.Bytes)&(1<<count-1), in.Bytes[2:]
	}
}

func (in *numbers) next() int64 {
	zero := in.zeros&1 != 0
	if in.zeros >>= 1; zero {
		return 0
	}
	n, size := binary.Varint(in.Bytes)
	if in.failed = in.failed || size <= 0; in.failed {
		return 0
	}
	in.Bytes = in.Bytes[size:]
	return n
}

// below reads a number that must be in the range [0, limit).
func (in *numbers) below(limit int) int {
	n := in.next()
	if in.failed = in.failed || n < 0 || n >= int64(limit); in.failed {
		return 0
	}
	return int(n)
}

func (in *numbers) crc() (crc uint32) {
	if in.failed = in.failed || len(in.Bytes) < 4; !in.failed {
		crc, in.Bytes = binary.LittleEndian.Uint32(in.Bytes), in.Bytes[4:]
	}
	return crc
}

func add[N integer](in *numbers, last *N) N {
	*last += N(in.next())
	return *last
}

// read reads what follows the tag of a repeat.
func (rs *repeats) read(d *values.Decoder, tag byte) (t told, err error) {
	in := &numbers{Decoder: d}
	if tag == tagProduce {
		in.sparse(8)
	}
	t.Now = contract.Now{Mono: add(in, &rs.now.Mono), Wall: add(in, &rs.now.Wall)}
	switch tag {
	case tagWritten:
		t.Event = rs.readEnd(in, contract.EvWritten)
	case tagDurable:
		t.Event = rs.readEnd(in, contract.EvDurable)
	default:
		t.Event = rs.readProduce(in, tag)
	}
	if t.Event == nil || in.failed {
		err = fmt.Errorf("%w: an event is truncated or refers to an earlier event that is missing", values.ErrMalformed)
	}
	return t, err
}

func (rs *repeats) readEnd(in *numbers, kind contract.EventKind) *contract.Event {
	number := in.below(len(rs.logs))
	if in.failed {
		return nil
	}
	l := rs.logs[number]
	return &contract.Event{Kind: kind, Stream: l.id, Generation: stream.Generation(in.next()), UpTo: add(in, &l.upTo)}
}

func (rs *repeats) readProduce(in *numbers, tag byte) *contract.Event {
	s := rs.senders[in.below(senderSlots)]
	if s == nil {
		return nil
	}
	r, q := s.request, s.produce
	var count int
	if tag == tagProduce {
		s.correlation, s.sent = s.correlation+1, s.sent+1
		r.Correlation, r.Sent = add(in, &s.correlation), add(in, &s.sent)
		r.Frame = record.FrameID(add(in, &rs.frame[0]))<<32 | record.FrameID(add(in, &rs.frame[1]))
		count = 1 + in.below(len(in.Bytes))
	} else {
		r.Correlation, r.Sent, r.Frame = add(in, &s.correlation), add(in, &s.sent), record.FrameID(in.next())
		count = in.below(len(in.Bytes))
	}
	r.Produce = &q
	for range count {
		if tag == tagProduce {
			in.sparse(1 + len(header{}) + 1)
		}
		number := in.below(len(rs.logs))
		if in.failed {
			return nil
		}
		l := rs.logs[number]
		for j := range l.header {
			add(in, &l.header[j])
		}
		b := l.header.batch()
		b.Frame, b.CRC = r.Frame+record.FrameID(in.next()), in.crc()
		if b.Data = in.Zeros(uint64(b.Size)); b.Data == nil {
			return nil
		}
		q.Partitions = append(q.Partitions,
			api.ProducePartition{Topic: l.topic, TopicID: l.id.Topic, Partition: l.id.Partition, Batch: b})
	}
	return &contract.Event{Kind: contract.EvRequest, Conn: s.conn, Request: &r}
}

// batch is the reverse of headerOf.
func (h *header) batch() (b record.Batch) {
	set(&b.BaseOffset, h[0])
	set(&b.LeaderEpoch, h[1])
	set(&b.LastOffsetDelta, h[2])
	set(&b.Count, h[3])
	set(&b.Attributes, h[4])
	set(&b.BaseTimestamp, h[5])
	set(&b.MaxTimestamp, h[6])
	set(&b.ProducerID, h[7])
	set(&b.ProducerEpoch, h[8])
	set(&b.BaseSequence, h[9])
	set(&b.Size, h[10])
	return b
}

func set[N integer](field *N, n int64) { *field = N(n) }
