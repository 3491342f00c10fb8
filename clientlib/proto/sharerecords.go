package proto

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
)

type acquiredRange = kmsg.ShareFetchResponseTopicPartitionAcquiredRecord

// acquisition matches the records of a response with the offset ranges that the member has acquired. A response
// contains whole batches, so it can include records that were not acquired. An acquired offset can also have no record,
// because it is a transaction marker or compaction removed it.
type acquisition struct {
	ranges   []acquiredRange // the remaining ranges, in order
	next     record.Offset   // all lower offsets have been handled
	template ShareDelivery
	out      []ShareDelivery
}

// skipTo acknowledges the remaining acquired offsets below end, which the application never receives.
func (a *acquisition) skipTo(end record.Offset, kind AckType) {
	for ; len(a.ranges) > 0; a.ranges = a.ranges[1:] {
		first, last := max(a.next, record.Offset(a.ranges[0].FirstOffset)), record.Offset(a.ranges[0].LastOffset)
		if first < end && first <= last {
			d := a.template
			d.Offset, d.last, d.internal, d.queued.kind = first, min(last, end-1), true, kind
			a.out, a.next = append(a.out, d), d.last+1
		}
		if last >= end {
			break
		}
	}
	a.next = max(a.next, end)
}

// reaches reports whether a remaining range begins below end.
func (a *acquisition) reaches(end record.Offset) bool {
	return len(a.ranges) > 0 && record.Offset(a.ranges[0].FirstOffset) < end
}

// readBatch delivers the acquired records of a batch.
func (a *acquisition) readBatch(codec record.Codec, b *record.Batch) error {
	if err := b.CheckCRC(); err != nil {
		return err
	}
	b.ExtendBack(a.next) // a legacy wrapper message can contain offsets below its own
	if a.skipTo(b.BaseOffset, ackGap); !b.Control() && a.reaches(b.NextOffset()) {
		records := b.Records(codec, nil)
		for a.reaches(b.NextOffset()) && records.Next() {
			offset := b.BaseOffset + record.Offset(records.Record.OffsetDelta)
			if a.skipTo(offset, ackGap); offset == a.next && a.reaches(offset+1) {
				d := a.template
				d.Received, d.last, d.Count = received(b, &records.Record), offset, a.ranges[0].DeliveryCount
				a.out, a.next = append(a.out, d), offset+1
			}
		}
		if err := records.Err(); err != nil {
			return err
		}
	}
	a.skipTo(b.NextOffset(), ackGap)
	return nil
}

// read handles every acquired offset of a response. It releases offsets whose batch is corrupt or missing, because
// reporting them as gaps would discard records that no consumer has seen.
func (a *acquisition) read(codec record.Codec, data []byte) (failed error) {
	const smallestRecord, preallocated = 7, 4096
	expected := 0
	for _, r := range a.ranges {
		expected += int(min(max(r.LastOffset-r.FirstOffset+1, 0), preallocated))
	}
	a.out = make([]ShareDelivery, 0, min(expected, preallocated, len(data)/smallestRecord))
	batches := record.StoredBatches(data)
	for len(a.ranges) > 0 && batches.Next() {
		b := batches.Batch
		if err := a.readBatch(codec, &b); err != nil {
			failed = fmt.Errorf("cannot decode the record batch at offset %d: %w", b.BaseOffset, err)
			break // the batch's offsets cannot be trusted, so no later offset is known to be a gap
		}
	}
	a.skipTo(math.MaxInt64, AckRelease)
	return failed
}

// acquired records the locks that a fetch acquired in one partition.
func (q *Share) acquired(c *Client, s *shareSession, p *sharePartition, r *kmsg.ShareFetchResponseTopicPartition,
	lock int64) {
	ranges := r.AcquiredRecords
	slices.SortFunc(ranges, func(a, b acquiredRange) int { return cmp.Compare(a.FirstOffset, b.FirstOffset) })
	for _, d := range s.held {
		if d.key == p.shareKey && d.state == LockHeld && overlaps(ranges, d) {
			q.lose(d, "the lock expired, and the record was delivered again")
		}
	}
	version, _ := s.at.link.version(api.ShareAcknowledge, shareVersionMax)
	a := acquisition{ranges: ranges, template: ShareDelivery{Topic: p.topic, Partition: p.partition, key: p.shareKey,
		renewable: version == shareVersionMax}}
	a.template.lockFor(c.now, lock)
	if err := a.read(c.cfg.Codec, r.Records); err != nil {
		q.fail(&Error{Op: "ShareFetch", Topic: p.topic, Partition: p.partition, Broker: s.at.address,
			Code: errcode.CorruptMessage, Message: err.Error(), Cause: err,
			Hint: "the consumer releases these records until they reach the delivery limit"})
	}
	for i := range a.out {
		d := &a.out[i]
		if s.held = append(s.held, d); d.internal {
			q.Acknowledge(d, d.queued.kind)
		} else if !q.closing {
			q.ready = append(q.ready, d)
		}
	}
	if len(q.ready) == 0 || q.want == 0 { // no application call is about to send the gap acknowledgements
		q.due = q.lastAck
	}
}

func overlaps(sorted []acquiredRange, d *ShareDelivery) bool {
	i, _ := slices.BinarySearchFunc(sorted, int64(d.Offset), func(r acquiredRange, offset int64) int {
		return cmp.Compare(r.LastOffset, offset)
	})
	return i < len(sorted) && sorted[i].FirstOffset <= int64(d.last)
}
