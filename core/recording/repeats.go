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
//	produce = [time, connection, correlation, sent, frame, count], ([log, the header of a batch], CRC)…
//
// Of numbers in brackets most are 0: two bytes say which are not, and only those follow. All else,
// every text among it, is that of an event that the piece has whole.

const (
	senderSlots = 1024
	logsMost    = 1 << 16
)

// repeats is what writer and reader both know of a piece.
type repeats struct {
	now     contract.Now
	frame   [2]uint32 // the halves of the last one: each changes little
	last    *knownLog // that was looked up
	numbers map[stream.ID]*knownLog
	logs    []*knownLog
	senders [senderSlots]*sender // by connection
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
	header header // of the last batch
}

// header is the numbers of a batch that change little from one to the next.
type header [11]int64

func headerOf(b *record.Batch) header {
	return header{int64(b.BaseOffset), int64(b.LeaderEpoch), int64(b.LastOffsetDelta), int64(b.Count),
		int64(b.Attributes), int64(b.BaseTimestamp), int64(b.MaxTimestamp), int64(b.ProducerID),
		int64(b.ProducerEpoch), int64(b.BaseSequence), int64(b.Size)}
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

// delta returns how a number differs from the last one, which it becomes.
func delta[N integer](last *N, now N) int64 {
	d := int64(now) - int64(*last)
	*last = now
	return d
}

// appendNumbers is one loop for all of them. A node comes here from the kernel, with cold caches: the
// length of the code counts more than its steps.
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
	if l == nil || ev.Conn != 0 || ev.Request != nil || hasMore(ev) {
		return nil
	}
	return appendNumbers(dst, delta(&rs.now.Mono, now.Mono), delta(&rs.now.Wall, now.Wall), int64(l.number),
		int64(ev.Generation), delta(&l.upTo, ev.UpTo))
}

// appendSparse appends which of 16 numbers at most are not 0, and those.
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

// hasMore reports whether an event has a field that no repeat has. To compare it whole takes several
// calls; a test sees to it that none is forgotten.
func hasMore(ev *contract.Event) bool {
	return ev.Slot.Dir != 0 || ev.Slot.Name != "" || ev.Version != 0 || ev.Job != 0 || ev.Dir != 0 || ev.Free != 0 ||
		ev.Reason != "" || ev.Boot != nil || ev.Opened != nil || ev.Located != nil || ev.Loaded != nil ||
		ev.Compacted != nil || ev.Swapped != nil || ev.Moved != nil || ev.Scrubbed != nil || ev.Mended != nil ||
		ev.Call != 0 || ev.Answer != nil || ev.Frame != 0 || ev.Sound || ev.Tier != nil
}

// senderOf returns the sender whose request an event repeats; nil: it is no repeat.
func (rs *repeats) senderOf(ev *contract.Event) *sender {
	r := ev.Request
	s, q := rs.senders[r.Conn%senderSlots], r.Produce
	if s == nil || q == nil || len(q.Partitions) == 0 || !s.asksAgain(r) || ev.Conn != s.conn || hasMore(ev) ||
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

// asksAgain reports whether a request is the sender's last one but for what changes.
func (s *sender) asksAgain(r *contract.Request) bool {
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
