package recording

import (
	"encoding/binary"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// On a busy node, most events differ from an earlier one only in a few numbers, such as a producer's next request or a
// log's new end offset. Encoding them field by field would dominate the recorder's cost. They are therefore written as
// deltas of those numbers:
//
//	end     = time, log, generation, offset
//	produce = [time, connection, correlation, sent, frame, count], ([log, batch header], CRC)...
//
// Most numbers in brackets are 0, so a two-byte bitmap marks the others and only those follow. All other fields,
// including every string, come from an event that the piece contains in full.

const (
	senderSlots = 1024
	maxLogs     = 1 << 16
)

// repeats is the delta state that the writer and the reader of a piece both maintain.
type repeats struct {
	now     contract.Now
	frame   [2]uint32 // the halves of the last frame ID, each of which changes slowly
	last    *knownLog // caches the last lookup
	numbers map[stream.ID]*knownLog
	logs    []*knownLog
	senders [senderSlots]*sender // by connection
}

// sender holds the last fully recorded Produce request of a connection.
type sender struct {
	conn              contract.ConnID  // from the event
	request           contract.Request // with the varying fields cleared
	produce           api.ProduceRequest
	correlation, sent int32
}

type knownLog struct {
	id     stream.ID
	number int
	topic  string
	upTo   record.Offset
	header header // of the last batch
}

// header holds the fields of a batch header, which change little between batches.
type header [11]int64

func headerOf(b *record.Batch) header {
	return header{int64(b.BaseOffset), int64(b.LeaderEpoch), int64(b.LastOffsetDelta), int64(b.Count),
		int64(b.Attributes), int64(b.BaseTimestamp), int64(b.MaxTimestamp), int64(b.ProducerID),
		int64(b.ProducerEpoch), int64(b.BaseSequence), int64(b.Size)}
}

func withoutVaryingFields(r *contract.Request) contract.Request {
	s := *r
	s.Correlation, s.Sent, s.Frame, s.Produce = 0, 0, 0, nil
	return s
}

// learn updates the delta state from an event that is recorded in full.
func (rs *repeats) learn(ev *contract.Event) {
	if ev.Kind == contract.EvWritten || ev.Kind == contract.EvDurable {
		rs.ensureLog(ev.Stream)
	}
	if ev.Kind != contract.EvRequest || ev.Request.Produce == nil {
		return
	}
	r := ev.Request
	s := &sender{ev.Conn, withoutVaryingFields(r), *r.Produce, r.Correlation, r.Sent}
	s.produce.Partitions, rs.senders[r.Conn%senderSlots] = nil, s
	for i := range r.Produce.Partitions {
		if p := &r.Produce.Partitions[i]; p.Err == 0 {
			if l := rs.ensureLog(stream.ID{Topic: p.TopicID, Partition: p.Partition}); l != nil {
				l.topic = p.Topic
			}
		}
	}
}

// ensureLog returns the entry of a log and creates it if necessary. It returns nil if the table is full.
func (rs *repeats) ensureLog(id stream.ID) *knownLog {
	l := rs.find(id)
	if l == nil && len(rs.logs) < maxLogs {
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

// append encodes an event as a repeat. If the event is not a repeat, it returns nil and changes nothing.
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

// delta returns now - *last, and sets *last to now.
func delta[N integer](last *N, now N) int64 {
	d := int64(now) - int64(*last)
	*last = now
	return d
}

// appendNumbers appends varints in one shared loop. It usually runs after a system call, with cold caches, so code size
// matters more than instruction count.
//
//go:noinline
func appendNumbers(dst []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		dst = binary.AppendVarint(dst, n)
	}
	return dst
}

func (rs *repeats) appendEnd(dst []byte, now contract.Now, ev *contract.Event) []byte {
	l := rs.find(ev.Stream)
	if l == nil || ev.Conn != 0 || ev.Request != nil || hasOtherFields(ev) {
		return nil
	}
	return appendNumbers(dst, delta(&rs.now.Mono, now.Mono), delta(&rs.now.Wall, now.Wall), int64(l.number),
		int64(ev.Generation), delta(&l.upTo, ev.UpTo))
}

// appendSparse appends a bitmap of the nonzero values among up to 16 numbers, followed by those values.
//
//go:noinline
func appendSparse(dst []byte, numbers ...int64) []byte {
	at, which := len(dst), uint16(0)
	dst = append(dst, 0, 0)
	for i, n := range numbers {
		if n != 0 {
			dst, which = binary.AppendVarint(dst, n), which|1<<(i&15)
		}
	}
	binary.LittleEndian.PutUint16(dst[at:], which)
	return dst
}

// hasOtherFields reports whether an event sets a field that a repeat cannot encode. Listing the fields is faster than
// comparing the struct, and a test checks that the list is complete.
func hasOtherFields(ev *contract.Event) bool {
	return ev.Slot.Dir != 0 || ev.Slot.Name != "" || ev.Version != 0 || ev.Job != 0 || ev.Dir != 0 || ev.Free != 0 ||
		ev.Reason != "" || ev.Boot != nil || ev.Opened != nil || ev.Located != nil || ev.Loaded != nil ||
		ev.Compacted != nil || ev.Swapped != nil || ev.Moved != nil || ev.Scrubbed != nil || ev.Mended != nil ||
		ev.Call != 0 || ev.Answer != nil || ev.Frame != 0 || ev.Sound || ev.Tier != nil || ev.TableHold != nil ||
		ev.Displaced != nil
}

// senderOf returns the sender whose request an event repeats, or nil if it is not a repeat.
func (rs *repeats) senderOf(ev *contract.Event) *sender {
	r := ev.Request
	s, q := rs.senders[r.Conn%senderSlots], r.Produce
	if s == nil || q == nil || len(q.Partitions) == 0 || !s.isRepeat(r) || ev.Conn != s.conn || hasOtherFields(ev) ||
		ev.Stream != (stream.ID{}) || ev.Generation != 0 || ev.UpTo != 0 {
		return nil
	}
	for i := range q.Partitions {
		p := &q.Partitions[i]
		l := rs.find(stream.ID{Topic: p.TopicID, Partition: p.Partition})
		if l == nil || l.topic != p.Topic || p.Err != 0 || p.Message != "" || p.Errors != nil || p.NoBatch ||
			p.Conditional || p.ExpectedOffset != 0 || p.Batch.Size == 0 || len(p.Batch.Data) != int(p.Batch.Size) ||
			p.Batch.Legacy {
			return nil
		}
	}
	return s
}

// isRepeat reports whether a request equals the sender's last one, except for the varying fields.
func (s *sender) isRepeat(r *contract.Request) bool {
	was, q := &s.request, r.Produce
	return r.Conn == was.Conn && r.Key == was.Key && r.Version == was.Version && r.Enveloped == was.Enveloped &&
		r.Fetch == nil && was.Fetch == nil && r.Body == nil && was.Body == nil && r.ByToken == was.ByToken &&
		r.FromNode == was.FromNode && q.Acks == s.produce.Acks && q.TimeoutMs == s.produce.TimeoutMs &&
		q.TransactionalID == s.produce.TransactionalID && r.ClientID == was.ClientID &&
		r.Address == was.Address && r.Host == was.Host && r.Listener == was.Listener &&
		r.Principal.Type == was.Principal.Type && r.Principal.Name == was.Principal.Name && r.Groups == was.Groups
}

func (rs *repeats) appendProduce(dst []byte, now contract.Now, s *sender, r *contract.Request) []byte {
	dst = appendSparse(dst, delta(&rs.now.Mono, now.Mono), delta(&rs.now.Wall, now.Wall), int64(r.Conn%senderSlots),
		delta(&s.correlation, r.Correlation)-1, delta(&s.sent, r.Sent)-1, delta(&rs.frame[0], uint32(r.Frame>>32)),
		delta(&rs.frame[1], uint32(r.Frame)), int64(len(r.Produce.Partitions)-1))
	for i := range r.Produce.Partitions {
		p := &r.Produce.Partitions[i]
		l := rs.find(stream.ID{Topic: p.TopicID, Partition: p.Partition})
		var numbers [1 + len(header{}) + 1]int64
		numbers[0], numbers[len(numbers)-1] = int64(l.number), int64(p.Batch.Frame-r.Frame)
		for j, n := range headerOf(&p.Batch) {
			numbers[1+j] = delta(&l.header[j], n)
		}
		dst = binary.LittleEndian.AppendUint32(appendSparse(dst, numbers[:]...), p.Batch.CRC)
	}
	return dst
}
