package workload

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// A reader's position is the offset behind the last record that it was given, or what it sought; it goes elsewhere by itself only if the position is outside the
// log, for a reason, and the reader is told. Between seeks no record is given twice or left out.

// look compares the machine's positions with what they must be, and takes what has come. It reports whether that may have given the machine something to do.
func (r *reading) look() (again bool) {
	r.positions()
	for r.c.W.Failure == nil && !r.isBusy() {
		chunk := r.k.Take(r.c.m, int64(r.c.W.Now))
		if chunk == nil {
			break
		}
		again = true
		r.took(chunk)
		r.positions()
	}
	return again && r.c.W.Failure == nil
}

// isBusy reports whether the application is at something else: what comes waits.
func (r *reading) isBusy() bool { return r.c.W.Now < r.busy }

func (r *reading) positions() {
	for i := range r.parts {
		p := &r.parts[i]
		at, _, _ := r.k.Position(r.c.topic.Name, int32(i))
		switch {
		case at == p.at:
		case p.at == record.NoOffset:
			r.found(i, at)
			p.at = at
		default:
			r.fail("position", i, "the consumer's position is offset %d, expected offset %d", at, p.at)
			return
		}
	}
}

func (r *reading) fail(oracle string, i int, format string, args ...any) {
	r.c.W.Fail(cluster.Correctness, oracle,
		fmt.Sprintf("consumer %s, partition %s-%d: ", r.c.name, r.c.topic.Name, i)+fmt.Sprintf(format, args...))
}

// took takes what a partition was given: it follows what was given before.
func (r *reading) took(chunk *proto.Chunk) {
	w, i := r.c.W, int(chunk.Partition)
	p := &r.parts[i]
	if p.paused {
		r.fail("paused", i, "the consumer returned records for a paused partition, which must deliver none")
	}
	received, err := chunk.Records(w.Codec, nil)
	if err == nil {
		err = chunk.Err
	}
	if r.passOver(i, received, err) {
		return
	}
	if err != nil {
		r.refused(i, err)
		return
	}
	if len(received) == 0 {
		r.fail("gap", i,
			"the consumer returned an empty set of records at offset %d, but a delivery must contain a record", p.at)
		return
	}
	if s := p.sought; s.kind == soughtTime && !r.c.W.Opt.UsesAppendTime(r.c.topic) && !r.excused(i) && r.oneLeader(i) &&
		p.at < s.floor && received[0].Timestamp < s.time {
		r.fail("position", i,
			"a seek returned offset %d for timestamp %d, but that record has the earlier timestamp %d",
			p.at, s.time, received[0].Timestamp)
	}
	from := p.at
	for k := range received {
		if received[k].Offset != p.at {
			r.fail("gap", i, "the consumer returned the record at offset %d, but the next record should be at offset "+
				"%d", received[k].Offset, p.at)
			return
		}
		p.at++
		r.enter(i, &received[k])
	}
	w.Past.polled(r.c, int32(i), p.call, from, p.at, &r.read)
	p.sought, p.powers = sought{}, p.since
}

// enter enters a record into the ledger. If it has waited while the power failed nobody knows which process served it.
func (r *reading) enter(i int, record *proto.Received) {
	l, p := r.c.W.Records, &r.parts[i]
	if p.since == p.fetched || r.c.topic.Durable() {
		l.Served(r.c.opt.Topic, int32(i), record, p.fetched)
	} else {
		l.ServedLate(r.c.opt.Topic, int32(i), record, p.fetched)
	}
	r.read.got(l, record.Offset, oracle.NameOf(record))
	if r.final {
		l.ServedLast(r.c.opt.Topic, int32(i), record)
	}
}

// refused takes an error of a partition: the machine reads on when the reader seeks.
func (r *reading) refused(i int, err error) {
	p := &r.parts[i]
	switch outside := errors.Is(err, proto.ErrOffsetOutOfRange); {
	case outside && r.reset != proto.ResetNone:
		r.fail("reads", i,
			"the consumer returned the error %v, but should have reset its position because auto.offset.reset=%v",
			err, r.reset)
	case outside && r.outside(i), errors.Is(err, proto.ErrTruncated) && r.excused(i):
		r.seek(i, sought{kind: soughtEarliest})
	case p.at == record.NoOffset && len(r.c.W.Ledger.Part(r.c.opt.Topic, int32(i)).Damaged) > 0:
		// Who looks for a time may meet what the disk has damaged.
		r.seek(i, sought{kind: soughtEarliest})
	default:
		r.fail("reads", i, "the consumer returned an unexpected error at offset %d: %v", p.at, err)
	}
}

// outside reports whether a position may be outside the log.
func (r *reading) outside(i int) bool {
	p, part := &r.parts[i], r.c.W.Ledger.Part(r.c.opt.Topic, int32(i))
	start, known := r.c.W.LogStart(r.c.topic.Name, int32(i))
	_, hit := part.DamagedAt(p.at)
	return hit || r.excused(i) || !r.oneLeader(i) || // what was read is gone, or who answers has not heard that it leads no more
		r.c.W.Opt.Deletes && (!known || p.at < max(start, part.Start)) || // or deleted
		// Or was, by a start that did not outlive a power loss, and that nobody sees from outside.
		r.c.W.Opt.Deletes && r.c.W.Cfg.BlackBox && p.powers < r.c.W.Records.PowerLosses() ||
		p.sought.kind == soughtOffset && p.at > p.sought.floor // or was never known to be there
}

// excused reports whether a power loss may have taken what a partition's position rests on. Of several replicas one may have lost it before it was read from another, and lead later.
func (r *reading) excused(i int) bool {
	w := r.c.W
	if r.c.topic.Durable() || w.Records.PowerLosses() == 0 {
		return false
	}
	if r.parts[i].powers < w.Records.PowerLosses() || !w.Alone() && w.Cfg.BlackBox {
		return true
	}
	return w.Findings().Overrun(r.c.topic.Name, int32(i))
}

// oneLeader reports whether a partition has had one leader only: one that has not heard of its successor yet answers by what it has, and finds nothing of what that has acknowledged.
func (r *reading) oneLeader(i int) bool {
	return r.c.W.Alone() || r.c.W.EpochOf(r.c.topic.Name, int32(i)) <= 0
}

// moved takes what the reset policy did with a position.
func (r *reading) moved(m *proto.Moved) {
	i := int(m.Partition)
	p := &r.parts[i]
	if m.From != p.at || r.reset == proto.ResetNone || !r.outside(i) {
		r.fail("position", i, "the consumer unexpectedly reset its position from offset %d to %d (expected position "+
			"%d, auto.offset.reset=%v)",
			m.From, m.To, p.at, r.reset)
		return
	}
	r.sought(i, sought{kind: map[proto.Reset]soughtKind{proto.ResetEarliest: soughtEarliest, proto.ResetLatest: soughtLatest}[r.reset]})
	p.sought.floor = 0 // it was asked for some time ago
	r.found(i, m.To)
	p.at = m.To
	r.c.W.Past.sought(r.c, int32(i), m.To)
}

// found checks the position that the consumer has computed for a seek relative to the end. The reference model checks
// the offsets that brokers return.
func (r *reading) found(i int, at record.Offset) {
	w, s := r.c.W, r.parts[i].sought
	part := w.Ledger.Part(r.c.opt.Topic, int32(i))
	start, end, known := w.bounds(r.c.topic.Name, int32(i))
	if !r.c.topic.Durable() || len(part.Damaged) > 0 || !known || !w.Alone() {
		return // the log may since have come to begin or to end elsewhere
	}
	least, most := record.Offset(0), end
	if s.kind == soughtLatest {
		least = max(0, s.floor-s.offset)
	}
	if s.kind == soughtLatest && !w.Opt.Deletes {
		most = max(end-s.offset, start)
	}
	if at < least || at > most {
		r.fail("position", i, "the consumer's seek %+v resolved to offset %d, expected an offset between %d and %d",
			s, at, least, most)
	}
}

// bounds returns where a partition begins and ends; false while the node does not serve.
func (w *Driver) bounds(topic string, partition int32) (start, end record.Offset, known bool) {
	_, s, ok := w.Leads(topic, partition)
	return s.LogStart, s.LogEnd, ok
}

// passOver handles a read that has met corruption, and reports whether it has. The reader takes the records before the
// error and tries again. It skips the corrupt offsets only if a corrupt replica has led, because no other was eligible.
func (r *reading) passOver(i int, received []proto.Received, err error) bool {
	w, p, part := r.c.W, &r.parts[i], r.c.W.Ledger.Part(r.c.opt.Topic, int32(i))
	good := 0
	for good < len(received) && received[good].Offset == p.at+record.Offset(good) {
		good++
	}
	if good < len(received) && !w.Mixed() {
		return false // only earlier releases may return a gap
	}
	elsewhere := errors.Is(err, proto.ErrOffsetOutOfRange) || errors.Is(err, proto.ErrTruncated)
	bad := err != nil && !elsewhere || good < len(received)
	to, hit := part.DamagedAt(p.at)
	late := part.WasHurt && (!r.final || w.Now < part.MendedAt+Second) // it was on its way when the damage was mended
	switch {
	case !bad && len(received) == 0 && hit && part.LedDamaged:
		w.Reach(mark.CorruptTold)
		r.goOn(i, to)
		return true
	case !bad || part.Doubts == 0 && !part.CorruptedFrom(p.at) && !late:
		return false
	}
	w.Reach(mark.CorruptTold)
	for k := range received[:good] {
		r.enter(i, &received[k])
	}
	if good > 0 {
		w.Past.polled(r.c, int32(i), p.call, p.at, p.at+record.Offset(good), &r.read)
	}
	next := p.at + record.Offset(good)
	to, hit = part.DamagedAt(next)
	if !hit {
		to, hit = part.ClaimedByCorruptHeader(next)
	}
	switch {
	case hit && (part.LedDamaged || w.Mixed()):
		next = to
	case hit:
	case part.Doubts > 0: // a wrong read, once
		part.Doubts--
	case good == 0 && !late:
		return false
	}
	r.goOn(i, next)
	return true
}

// hears looks at the answer to a Fetch before the machine does.
func (r *reading) hears(resp *kmsg.FetchResponse) {
	waits := r.k.Ready()
	r.each(resp, func(i int, told *kmsg.FetchResponseTopicPartition) {
		p := &r.parts[i]
		if told.ErrorCode != 0 {
			return
		}
		if !waits && !p.paused {
			p.since, p.call = r.c.powers, max(r.heardAt, r.c.since)
		}
		p.told = max(p.told, record.Offset(told.HighWatermark))
		if len(told.RecordBatches) > 0 {
			p.fetched = r.c.powers
			r.checkIntact(i, told.RecordBatches)
		}
	})
	r.heardAt = r.c.W.Past.event()
}

// checkIntact requires that a response has only whole batches with a valid CRC, because many clients do not check.
// Earlier releases do not verify their last 64 batches.
func (r *reading) checkIntact(i int, batches []byte) {
	it := record.StoredBatches(batches)
	var err error
	for err == nil && it.Next() {
		err = it.Batch.CheckCRC()
	}
	switch err = cmp.Or(err, it.Err()); {
	case err == nil:
	case r.c.W.Mixed():
		r.c.W.Reach(mark.CorruptServed)
	default:
		r.fail("intact", i, "the broker sent a corrupt batch: %v", err)
	}
}

// newsMax is how long a partition may go without news of what was acknowledged while others of its session have some: longer than a node that has just started needs
// to sync what it kept, and a client to find out where its position is in a new epoch.
const newsMax = 20 * Second

// heard looks at the answer when the machine has taken it: what was told to be damaged is passed over; and of a partition that is not named, there must be nothing
// new. floors are what was acknowledged when it was asked.
func (r *reading) heard(resp *kmsg.FetchResponse, floors []record.Offset) {
	now := r.c.W.Now
	failed := make([]bool, len(r.parts))
	r.each(resp, func(i int, told *kmsg.FetchResponseTopicPartition) {
		if failed[i] = told.ErrorCode != 0; len(told.RecordBatches) == 0 && !r.parts[i].paused && !r.isBusy() {
			r.passOver(i, nil, nil)
		}
	})
	for i := range floors {
		switch p := &r.parts[i]; {
		case p.told >= floors[i], p.paused, r.isBusy(), failed[i], resp.ErrorCode != 0, !r.c.topic.Durable(),
			r.c.W.offline(r.c.topic.Name, int32(i)):
			p.behind = 0
		case p.behind == 0:
			p.behind = now
		case now-p.behind > newsMax:
			r.fail("session", i, "the incremental fetch session returned no update for %s: the consumer last "+
				"received the high watermark %d, although all offsets below %d are acknowledged",
				now-p.behind, p.told, floors[i])
		}
	}
}

// offline reports whether nobody serves a partition: its directory was given up, or no node is there.
func (w *Driver) offline(topic string, partition int32) bool {
	n, _, ok := w.Leads(topic, partition)
	if !ok {
		return true
	}
	d := n.DirOf(topic, partition)
	return d == nil || d.Lost
}

// each goes through the partitions of an answer.
func (r *reading) each(resp *kmsg.FetchResponse, do func(i int, told *kmsg.FetchResponseTopicPartition)) {
	for t := range resp.Topics {
		for p := range resp.Topics[t].Partitions {
			told := &resp.Topics[t].Partitions[p]
			if int(told.Partition) >= len(r.parts) {
				r.c.W.Fail(cluster.Correctness, "protocol",
					fmt.Sprintf("%s: the fetch response includes partition %d, which was not requested",
						r.c.name, told.Partition))
				return
			}
			do(int(told.Partition), told)
		}
	}
}

// lost forgets what answers of a connection said.
func (r *reading) lost() {
	for i := range r.parts {
		r.parts[i].behind = 0
	}
}
