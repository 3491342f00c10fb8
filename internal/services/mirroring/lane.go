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
	// maxBufferedBytes limits the data that all copiers of a broker have fetched but not yet appended. One oversized
	// batch per source broker may exceed the limit.
	maxBufferedBytes = 128 << 20
	maxFetchBytes    = 8 << 20
	minFetchBytes    = 16 << 10
	fetchWaitMs      = 500
	// The size of a fetch starts at firstFetchBytes, and adapts so that a response takes about fetchTarget. A slow link
	// then stores records steadily, and loses little with a connection.
	firstFetchBytes = 1 << 20
	fetchTarget     = 4 * second
)

// Messages that explain why a topic was stopped.
const (
	divergedHint    = ": the source has lost or replaced records; run odradek mirror rejoin, or odradek mirror failover"
	recreatedReason = "the topic was deleted and created again on the source; run odradek mirror rejoin"
)

// fetcher is an incremental fetch session with one broker of the source. The cost of a fetch depends only on the number
// of partitions that have changed.
type fetcher struct {
	broker  int32
	parts   map[partition]*partitionCopy
	names   map[record.UUID]string // topic names by the source's topic ID
	changed []*partitionCopy       // partitions whose fetch offset must be sent in the next request
	byName  bool                   // fetch by topic name, because a topic has no ID

	session, epoch int32
	full           bool // the next fetch starts a new session
	rotation       int
	busy           bool
	buffered       int64
	// lastSuccessSentAt is when the last successful fetch was sent. A partition that was absent from its response had
	// no new records at that time.
	lastSuccessSentAt record.UnixMillis
	sentAt            record.UnixMillis // when the last fetch was sent
}

func (c *Copier) fetcherFor(broker int32) *fetcher {
	for _, l := range c.fetchers {
		if l.broker == broker {
			return l
		}
	}
	l := &fetcher{broker: broker, parts: map[partition]*partitionCopy{}, names: map[record.UUID]string{}, full: true}
	c.fetchers = append(c.fetchers, l)
	return l
}

func (l *fetcher) add(p *partitionCopy) {
	p.fetcher, l.parts[p.partition], l.names[p.sourceID] = l, p, p.topic
	if l.changed = append(l.changed, p); p.sourceID.IsZero() && !l.byName {
		l.byName, l.full = true, true
	}
	// An Odradek source ends the session if an incremental fetch adds a denied or unknown topic. That would hide the
	// cause, and restart all other partitions.
	l.full = l.full || p.err != nil
}

func (l *fetcher) remove(p *partitionCopy) {
	delete(l.parts, p.partition)
	l.full = true
}

func (l *fetcher) sorted() []*partitionCopy {
	list := make([]*partitionCopy, 0, len(l.parts))
	for _, p := range l.parts { // any order: sorted below
		list = append(list, p)
	}
	slices.SortFunc(list, comparePartitionCopies)
	return list
}

// setFetchOffset sets the offset to fetch next.
func (p *partitionCopy) setFetchOffset(next record.Offset, lastEpoch record.Epoch) {
	if p.next, p.lastEpoch = next, lastEpoch; p.sessionHasOffset {
		p.sessionHasOffset, p.fetcher.changed = false, append(p.fetcher.changed, p)
	}
}

func (c *Copier) sendFetches() {
	c.fetchers = slices.DeleteFunc(c.fetchers, func(l *fetcher) bool { return len(l.parts) == 0 && !l.busy })
	if len(c.fetchers) == 0 || c.mirror == nil {
		return
	}
	// Each fetcher needs two buffers: one for the fetch in flight, and one for the data that is being appended.
	budget := int64(maxBufferedBytes / max(c.img.MirrorCount(), 1))
	size := min(budget/int64(2*len(c.fetchers)), c.fetchLimit, int64(c.cfg.Node.RequestMaxBytes/4))
	if rate := c.mirror.Spec.Throttle; rate != c.throttle {
		c.throttle, c.fetchAt = rate, 0
	}
	if c.throttle > 0 {
		size = min(size, c.throttle/int64(len(c.fetchers)))
	}
	size = max(size, minFetchBytes)
	for _, l := range c.fetchers {
		if !l.busy && l.buffered <= size && c.buffered < budget && c.now.Mono >= c.fetchAt {
			c.sendFetch(l, int32(size))
		}
	}
}

func (c *Copier) sendFetch(l *fetcher, size int32) {
	list := slices.DeleteFunc(l.changed, func(p *partitionCopy) bool { return p.fetcher != l })
	if l.full {
		// Rotate the partitions. Otherwise, without a fetch session, the first ones would always fill the response.
		list, l.rotation, l.epoch, l.full = l.sorted(), l.rotation+1, 0, false
		list = slices.Concat(list[l.rotation%len(list):], list[:l.rotation%len(list)])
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
		if p.sessionHasOffset = true; !p.sourceConfirmed {
			req.MaxWaitMillis = 0
		}
	}
	l.changed, l.busy, l.sentAt = nil, true, sentAt
	fetching := call{to: proto.Broker(l.broker), req: req, version: version}
	op := fetching.operation(max(c.cfg.RequestTimeout, 30*second))
	began := c.now.Mono
	c.send(Source, op, func(r Result) {
		l.busy = false
		before := c.bytes
		switch succeeded := c.handleFetchResponse(l, r); {
		case !succeeded:
		case isThrottled(r.Response.(*kmsg.FetchResponse)):
			l.changed = append(l.changed, slices.DeleteFunc(list, func(p *partitionCopy) bool {
				return !p.sessionHasOffset || p.sourceConfirmed
			})...)
		default:
			c.confirmEmptyFetches(l, list)
			l.lastSuccessSentAt = sentAt
		}
		c.adaptFetchLimit(c.bytes-before, c.now.Mono-began)
	})
}

// isThrottled reports whether a quota has emptied a response, which then shows nothing about the partitions.
func isThrottled(resp *kmsg.FetchResponse) bool {
	return resp.ThrottleMillis > 0 && len(resp.Topics) == 0
}

func (c *Copier) adaptFetchLimit(bytes, took int64) {
	switch {
	case took > fetchTarget:
		c.fetchLimit = max(c.fetchLimit/2, minFetchBytes)
	case took < fetchTarget/2 && bytes >= c.fetchLimit/2:
		c.fetchLimit = min(2*c.fetchLimit, maxFetchBytes)
	}
}

// countFetched adds fetched bytes to the metric and to the mirror's throttle.
func (c *Copier) countFetched(bytes int64) {
	c.bytes += bytes
	if c.mirror != nil && c.mirror.Spec.Throttle > 0 {
		c.fetchAt = max(c.fetchAt, c.now.Mono) + bytes*second/c.mirror.Spec.Throttle
	}
}

// handleFetchResponse processes the result of a fetch, and reports whether the fetch succeeded.
func (c *Copier) handleFetchResponse(l *fetcher, r Result) bool {
	resp, _ := r.Response.(*kmsg.FetchResponse)
	err := classifyError(Source, r.Err)
	if err == nil {
		err = errorForCode(Source, "Fetch", noPartition, resp.ErrorCode, "")
	}
	if err != nil {
		l.session, l.full = 0, true
		// Even if only the fetch session is lost, the address may now belong to a clone or a restored broker, which has
		// the same topic IDs and epochs but other records.
		for _, p := range l.sorted() {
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
			if p := l.parts[partition{t.Topic, t.Partitions[j].Partition}]; p != nil && p.sessionHasOffset {
				c.handlePartitionResponse(p, &t.Partitions[j])
			}
		}
	}
	c.countFetched(bytes)
	return true
}

// confirmEmptyFetches sets sourceConfirmed for the partitions whose first fetch succeeded without returning records.
func (c *Copier) confirmEmptyFetches(l *fetcher, sent []*partitionCopy) {
	for _, p := range sent {
		if p.fetcher != l || !p.sessionHasOffset || p.phase != copying || p.sourceConfirmed {
			continue
		}
		// The source has deleted all its records.
		if p.sourceConfirmed = true; p.fetchedEnd < p.next && p.source.end <= p.next {
			p.fetchedEnd = p.next
		}
		c.enqueue(p)
	}
}

func (c *Copier) handlePartitionResponse(p *partitionCopy, q *kmsg.FetchResponseTopicPartition) {
	if code := errcode.Code(q.ErrorCode); code != errcode.None {
		if code == errcode.OffsetOutOfRange {
			p.endEpoch = record.NoEpoch // the source may not know that epoch
			code = errcode.OffsetNotAvailable
		}
		c.sessions[0].markMetadataStale(Source)
		c.restart(p, errorForCode(Source, "Fetch", p.partition, code, ""))
		return
	}
	if d := q.DivergingEpoch; d.EndOffset >= 0 && p.lastEpoch >= 0 {
		c.stop(p, fmt.Sprintf("the source has truncated %v to offset %d, but the mirror has copied it up to %d%s",
			p.partition, d.EndOffset, p.next, divergedHint))
		return
	}
	batches, err := wholeBatches(Source, p.partition, q.RecordBatches, c.cfg.Codec)
	if err != nil {
		c.restart(p, err)
		return
	}
	start := record.Offset(q.LogStartOffset)
	if p.sourceID.IsZero() && (start >= 0 && start < p.source.start || record.Offset(q.HighWatermark) < p.source.end) {
		c.restart(p, errorf(Unreachable, "the offsets of %v have decreased on the source", p.partition))
		return
	}
	if p.sourceConfirmed {
		p.noteCaughtUp()
	}
	moved := start > p.source.start
	p.source = span{max(start, p.source.start), record.Offset(q.HighWatermark)}
	switch {
	case p.phase == comparing:
		c.compareWithTail(p, batches)
	case len(batches) > 0:
		c.queueBatches(p, batches)
	case moved && p.sourceConfirmed:
		c.enqueue(p)
	}
}

// noteCaughtUp records when the partition last had all of the source's records.
func (p *partitionCopy) noteCaughtUp() {
	if p.next >= p.source.end {
		p.caughtUp = max(p.caughtUp, p.fetcher.lastSuccessSentAt)
	}
}

func (p *partitionCopy) beginCopying() {
	p.phase, p.tail = copying, tail{}
	if p.next > p.local.end {
		p.setFetchOffset(p.next, record.NoEpoch)
	} else {
		p.setFetchOffset(p.local.end, p.endEpoch)
	}
}

// queueBatches queues fetched batches to be appended to the local log.
func (c *Copier) queueBatches(p *partitionCopy, batches []record.Batch) {
	if p.fetchedEnd <= max(p.local.start, p.source.start) { // no earlier records are kept, so no tombstone is needed
		p.caughtUp = max(p.caughtUp, p.fetcher.sentAt)
	}
	for i := range batches {
		b, epoch := &batches[i], record.NoEpoch
		switch {
		case b.NextOffset() <= p.fetchedEnd:
			continue
		case b.BaseOffset < p.fetchedEnd && b.Count > 0:
			c.stop(p, fmt.Sprintf("the source's batch at offset %d of %v overlaps the end of the local log%s",
				b.BaseOffset, p.partition, divergedHint))
			return
		case b.BaseOffset < p.fetchedEnd:
			*b = record.Gap(p.fetchedEnd, b.NextOffset(), b.LeaderEpoch)
		case b.Count > 0:
			epoch = max(b.LeaderEpoch, record.NoEpoch)
		}
		if (b.BaseOffset > p.next || b.Count <= b.LastOffsetDelta) && c.mayHaveLostTombstones(p) &&
			!p.audit.explains(p, b, c.cfg.Codec) {
			if p.fetchedEnd > p.local.end {
				break // append the earlier batches first
			}
			c.requestAudit(p)
			return
		}
		// The leader fills removed offsets with an empty batch, and kafka-go cannot read two of those in a row.
		if b.Count == 0 && b.NextOffset() < p.source.end {
			p.setFetchOffset(max(p.next, b.NextOffset()), record.NoEpoch)
			continue
		}
		if from := max(p.fetchedEnd, p.source.start); b.Count == 0 && from < b.BaseOffset {
			*b = record.Gap(from, b.NextOffset(), b.LeaderEpoch)
		}
		p.batches, p.fetchedEnd = append(p.batches, mirror.Batch(*b)), b.NextOffset()
		p.bytes += int64(b.Size)
		p.fetcher.buffered += int64(b.Size)
		c.buffered += int64(b.Size)
		p.setFetchOffset(max(p.next, p.fetchedEnd), epoch)
	}
	p.sourceConfirmed = true
	c.enqueue(p)
}

// mayHaveLostTombstones reports whether compaction on the source may have removed a tombstone or transaction marker
// that applies to records that were already copied. That is possible only if the partition was last caught up more than
// delete.retention.ms ago.
func (c *Copier) mayHaveLostTombstones(p *partitionCopy) bool {
	complete := max(p.state.Since, p.state.RecoveryPoint(c.mirror), p.caughtUp)
	return p.tombstonesMs >= 0 && p.fetchedEnd > max(p.local.start, p.source.start) &&
		int64(c.now.Wall-complete) > p.tombstonesMs
}
