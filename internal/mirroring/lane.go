package mirroring

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

const (
	// brokerBytes bounds what the copiers of one broker have fetched and not appended, apart from one large batch for
	// each source broker.
	brokerBytes   = 128 << 20
	maxFetchBytes = 8 << 20
	minFetchBytes = 16 << 10
	fetchWaitMs   = 500
)

// The ends of the reasons for which a topic stops.
const (
	diverged  = ": the source has lost or replaced records; run odradek mirror rejoin, or odradek mirror failover"
	recreated = "the topic was deleted and created again on the source; run odradek mirror rejoin"
)

// lane is the fetch session with one broker of the source. Its cost per fetch depends only on the partitions that have
// changed.
type lane struct {
	broker  int32
	parts   map[partition]*part
	names   map[record.UUID]string // of the source's topic IDs
	changed []*part                // the session does not have their next offset
	byName  bool                   // a topic has no ID

	session, epoch int32
	full           bool // the next fetch starts a new session
	turn           int
	busy           bool
	buffered       int64
	// quietAt is when the latest successful fetch was sent. A partition that it did not return had no further records.
	quietAt record.UnixMillis
	sentAt  record.UnixMillis // of the latest fetch
}

func (c *Copier) laneOf(broker int32) *lane {
	for _, l := range c.lanes {
		if l.broker == broker {
			return l
		}
	}
	l := &lane{broker: broker, parts: map[partition]*part{}, names: map[record.UUID]string{}, full: true}
	c.lanes = append(c.lanes, l)
	return l
}

func (l *lane) add(p *part) {
	p.lane, l.parts[p.partition], l.names[p.sourceID] = l, p, p.topic
	if l.changed = append(l.changed, p); p.sourceID.IsZero() && !l.byName {
		l.byName, l.full = true, true
	}
}

func (l *lane) remove(p *part) {
	delete(l.parts, p.partition)
	l.full = true
}

func (l *lane) sorted() []*part {
	list := make([]*part, 0, len(l.parts))
	for _, p := range l.parts { // any order: sorted below
		list = append(list, p)
	}
	slices.SortFunc(list, compareParts)
	return list
}

// moveTo sets the offset to fetch next.
func (p *part) moveTo(next record.Offset, lastEpoch record.Epoch) {
	if p.next, p.lastEpoch = next, lastEpoch; p.told {
		p.told, p.lane.changed = false, append(p.lane.changed, p)
	}
}

func (c *Copier) sendFetches() {
	c.lanes = slices.DeleteFunc(c.lanes, func(l *lane) bool { return len(l.parts) == 0 && !l.busy })
	if len(c.lanes) == 0 || c.mirror == nil {
		return
	}
	// A lane has one fetch in flight while the previous one is appended.
	budget := int64(brokerBytes / max(c.img.MirrorCount(), 1))
	size := min(budget/int64(2*len(c.lanes)), maxFetchBytes, int64(c.cfg.Node.RequestMaxBytes/4))
	if rate := c.mirror.Spec.Throttle; rate != c.throttle {
		c.throttle, c.fetchAt = rate, 0
	}
	if c.throttle > 0 {
		size = min(size, c.throttle/int64(len(c.lanes)))
	}
	size = max(size, minFetchBytes)
	for _, l := range c.lanes {
		if !l.busy && l.buffered <= size && c.buffered < budget && c.now.Mono >= c.fetchAt {
			c.sendFetch(l, int32(size))
		}
	}
}

func (c *Copier) sendFetch(l *lane, size int32) {
	list := slices.DeleteFunc(l.changed, func(p *part) bool { return p.lane != l })
	if l.full {
		// Without a session, the first partitions of the request would always fill the response.
		list, l.turn, l.epoch, l.full = l.sorted(), l.turn+1, 0, false
		list = slices.Concat(list[l.turn%len(list):], list[:l.turn%len(list)])
	}
	req, version, sentAt := newFetch(size, fetchWaitMs), int16(fetchByID), c.now.Wall
	if req.SessionID, req.SessionEpoch = l.session, l.epoch; l.byName {
		version = fetchByName
	}
	for _, p := range list {
		q := addFetch(req, p.partition, p.sourceID, p.next, size)
		if q.CurrentLeaderEpoch, q.LastFetchedEpoch = int32(p.sourceEpoch), int32(p.lastEpoch); p.phase == comparing {
			q.PartitionMaxBytes = min(size, windowBytes)
		}
		if p.told = true; !p.checked {
			req.MaxWaitMillis = 0
		}
	}
	l.changed, l.busy, l.sentAt = nil, true, sentAt
	fetching := call{to: proto.Broker(l.broker), req: req, version: version}
	op := fetching.operation(max(c.cfg.RequestTimeout, 30*second))
	c.send(Source, op, func(r Result) {
		if l.busy = false; c.fetched(l, r) {
			c.confirm(l, list)
			l.quietAt = sentAt
		}
	})
}

// fetched takes the result of a fetch, and reports whether that has succeeded.
func (c *Copier) fetched(l *lane, r Result) bool {
	resp, _ := r.Response.(*kmsg.FetchResponse)
	err := failure(Source, r.Err)
	if err == nil {
		err = rejected(Source, "Fetch", noPartition, resp.ErrorCode, "")
	}
	if err != nil {
		l.session, l.full = 0, true
		// Without topic IDs, only a restart notices that the address now belongs to another cluster.
		code := codeOf(err)
		if !l.byName && (code == errcode.FetchSessionIDNotFound || code == errcode.InvalidFetchSessionEpoch) {
			return false
		}
		for _, p := range l.sorted() { // the broker may come back with another log
			c.restart(p, err)
		}
		return false
	}
	l.session, l.epoch, l.full = resp.SessionID, max(l.epoch+1, 1), l.full || resp.SessionID == 0
	bytes := int64(0)
	for i := range resp.Topics {
		t := &resp.Topics[i]
		if t.Topic == "" {
			t.Topic = l.names[t.TopicID]
		}
		for j := range t.Partitions {
			bytes += int64(len(t.Partitions[j].RecordBatches))
			if p := l.parts[partition{t.Topic, t.Partitions[j].Partition}]; p != nil && p.told {
				c.takePartition(p, &t.Partitions[j])
			}
		}
	}
	if c.bytes += bytes; c.mirror != nil && c.mirror.Spec.Throttle > 0 {
		c.fetchAt = max(c.fetchAt, c.now.Mono) + bytes*second/c.mirror.Spec.Throttle
	}
	return true
}

// confirm notes that the source has accepted the first fetch of partitions that it returned no records for.
func (c *Copier) confirm(l *lane, sent []*part) {
	for _, p := range sent {
		if p.lane != l || !p.told || p.phase != copying || p.checked {
			continue
		}
		if p.checked = true; p.tip < p.next && p.source.end <= p.next { // the source has deleted all its records
			p.tip = p.next
		}
		c.enqueue(p)
	}
}

func (c *Copier) takePartition(p *part, q *kmsg.FetchResponseTopicPartition) {
	if code := errcode.Code(q.ErrorCode); code != errcode.None {
		if code == errcode.OffsetOutOfRange {
			p.endEpoch = record.NoEpoch // the source may not know that epoch
			code = errcode.OffsetNotAvailable
		}
		c.sessions[0].doubt(Source)
		c.restart(p, rejected(Source, "Fetch", p.partition, code, ""))
		return
	}
	if d := q.DivergingEpoch; d.EndOffset >= 0 && p.lastEpoch >= 0 {
		c.stop(p, fmt.Sprintf("the source has truncated %v to offset %d, but the mirror has copied it up to %d%s",
			p.partition, d.EndOffset, p.next, diverged))
		return
	}
	batches, err := wholeBatches(Source, p.partition, q.RecordBatches, c.cfg.Codec)
	if err != nil {
		c.restart(p, err)
		return
	}
	if p.checked {
		p.noteCaughtUp()
	}
	start := record.Offset(q.LogStartOffset)
	moved := start > p.source.start
	p.source = span{max(start, p.source.start), record.Offset(q.HighWatermark)}
	switch {
	case p.phase == comparing:
		c.compare(p, batches)
	case len(batches) > 0:
		c.accept(p, batches)
	case moved && p.checked:
		c.enqueue(p)
	}
}

// noteCaughtUp records when the partition last had all of the source's records.
func (p *part) noteCaughtUp() {
	if p.next >= p.source.end {
		p.caughtUp = max(p.caughtUp, p.lane.quietAt)
	}
}

// compare checks the source's records against the local tail. An offset that either side has compacted proves nothing.
func (c *Copier) compare(p *part, batches []record.Batch) {
	for i := range batches {
		b := &batches[i]
		theirs, _ := appendDigests(nil, b, span{p.next, p.local.end}, c.cfg.Codec)
		for _, d := range theirs {
			for len(p.tail) > 0 && p.tail[0].offset < d.offset {
				p.tail = p.tail[1:]
			}
			if len(p.tail) > 0 && p.tail[0].offset == d.offset && p.tail[0].sum != d.sum {
				c.stop(p, fmt.Sprintf("the record at offset %d of %v differs%s", d.offset, p.partition, diverged))
				return
			}
		}
		if b.NextOffset() < p.local.end {
			p.moveTo(max(p.next, b.NextOffset()), record.NoEpoch)
			continue
		}
		if b.NextOffset() == p.local.end && b.Count > 0 && p.endEpoch == record.NoEpoch {
			p.endEpoch = max(b.LeaderEpoch, record.NoEpoch)
		}
		p.beginCopying() // later batches are fetched again, with the epoch that the source must confirm
		return
	}
}

func (p *part) beginCopying() {
	if p.phase, p.tail = copying, nil; p.next > p.local.end {
		p.moveTo(p.next, record.NoEpoch)
	} else {
		p.moveTo(p.local.end, p.endEpoch)
	}
}

// accept queues fetched batches for their append.
func (c *Copier) accept(p *part, batches []record.Batch) {
	if p.tip <= max(p.local.start, p.source.start) { // without records, no earlier tombstone or marker matters
		p.caughtUp = max(p.caughtUp, p.lane.sentAt)
	}
	for i := range batches {
		b, epoch := &batches[i], record.NoEpoch
		switch {
		case b.NextOffset() <= p.tip:
			continue
		case b.BaseOffset < p.tip && b.Count > 0:
			c.stop(p, fmt.Sprintf("the source's batch at offset %d of %v overlaps the end of the local log%s",
				b.BaseOffset, p.partition, diverged))
			return
		case b.BaseOffset < p.tip:
			*b = record.Gap(p.tip, b.NextOffset(), b.LeaderEpoch)
		case b.Count > 0:
			epoch = max(b.LeaderEpoch, record.NoEpoch)
		}
		if (b.BaseOffset > p.next || b.Count <= b.LastOffsetDelta) && c.mayHaveLostTombstones(p) {
			c.stop(p, fmt.Sprintf("the source has compacted %v at offset %d, and the mirror is further behind than "+
				"delete.retention.ms (%d), so a tombstone or a transaction marker may be missing: run odradek mirror "+
				"rejoin, or accept the risk with odradek mirror alter -c delete.retention.ms=MS and odradek mirror "+
				"resume", p.partition, p.next, p.tombstonesMs))
			return
		}
		p.batches, p.tip = append(p.batches, mirror.Batch(*b)), b.NextOffset()
		p.bytes += int64(b.Size)
		p.lane.buffered += int64(b.Size)
		c.buffered += int64(b.Size)
		p.moveTo(max(p.next, p.tip), epoch)
	}
	p.checked = true
	c.enqueue(p)
}

// mayHaveLostTombstones reports whether the source may have removed a tombstone or a marker that the copied records
// need. It cannot have done so within delete.retention.ms of a time at which the partition was complete.
func (c *Copier) mayHaveLostTombstones(p *part) bool {
	complete := max(p.state.Since, p.state.RecoveryPoint(c.mirror), p.caughtUp)
	return p.tombstonesMs >= 0 && p.tip > max(p.local.start, p.source.start) &&
		int64(c.now.Wall-complete) > p.tombstonesMs
}
