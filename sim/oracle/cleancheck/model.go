package cleancheck

import (
	"bytes"
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
)

// bytesPerKey is a generous estimate of what the cleaner's map needs for one key.
const bytesPerKey = 32

// entry is a decoded record.
type entry struct {
	offset     record.Offset
	timestamp  record.UnixMillis
	key, value []byte
	headers    int
}

func (e *entry) equal(other *entry) bool {
	return e.timestamp == other.timestamp && bytes.Equal(e.key, other.key) && bytes.Equal(e.value, other.value) &&
		(e.value == nil) == (other.value == nil) && e.headers == other.headers
}

// model decides what a pass must keep and remove, from the log alone.
type model struct {
	*Pass
	end record.Offset // the pass has compacted the offsets below it

	sources []record.Batch // the batches below the plan's end
	entries [][]entry      // the decoded records of each batch in sources
	aborted []bool         // for each batch in sources, whether its transaction was aborted
	// lastBelowEnd and lastOverall map each key of the not yet compacted records to its last offset. The first covers
	// the offsets below end, and the second covers all of sources.
	lastBelowEnd, lastOverall map[string]record.Offset
}

// newModel builds the model of a pass that ended at offset end. It returns nil if the log is corrupt, or if the marker
// of a transaction is not yet in its files.
func newModel(p *Pass, end record.Offset) *model {
	m := &model{Pass: p, end: end, lastBelowEnd: map[string]record.Offset{}, lastOverall: map[string]record.Offset{},
		aborted: make([]bool, len(p.log))}
	commits := map[record.ProducerID]bool{}
	for i := len(p.log) - 1; i >= 0; i-- {
		b := &p.log[i]
		if b.CheckCRC() != nil || b.Legacy {
			return nil
		}
		if marker, ok := b.Marker(); ok {
			commits[b.ProducerID] = marker.Commit
		} else if b.Attributes&record.AttrTransactional != 0 && b.Count > 0 && b.BaseOffset < p.plan.To {
			commit, ended := commits[b.ProducerID]
			if !ended {
				return nil
			}
			m.aborted[i] = !commit
		}
	}
	for i := 0; i < len(p.log) && p.log[i].BaseOffset < p.plan.To; i++ {
		m.sources, m.entries = p.log[:i+1], append(m.entries, m.decode(&p.log[i]))
		for _, e := range m.entries[i] {
			if e.key == nil || m.aborted[i] || e.offset < p.plan.From {
				continue
			}
			if m.lastOverall[string(e.key)] = e.offset; e.offset < end {
				m.lastBelowEnd[string(e.key)] = e.offset
			}
		}
	}
	return m
}

func (m *model) decode(b *record.Batch) (entries []entry) {
	if b.Control() || b.Count == 0 {
		return nil
	}
	for it := b.Records(m.codec, nil); it.Next(); {
		r := &it.Record
		entries = append(entries, entry{b.BaseOffset + record.Offset(r.OffsetDelta), b.Timestamp(r), r.Key, r.Value,
			len(r.Headers)})
	}
	return entries
}

func (m *model) check(result *contract.Compacted) {
	if m.end > m.plan.To || m.end < m.plan.To && int64(len(m.lastOverall)+2)*bytesPerKey <= m.plan.MapBytes {
		m.reportViolation("the pass ended at offset %d, although all %d keys fit in %d bytes", m.end,
			len(m.lastOverall),
			m.plan.MapBytes)
	}
	var removed int64
	for i := range m.sources {
		b := &m.sources[i]
		kept, last := m.compactedBatch(b)
		if removed += int64(b.Count); kept != nil {
			removed -= int64(kept.Count)
		}
		switch {
		case b.BaseOffset >= m.end:
			if kept == nil || kept.CRC != b.CRC {
				m.reportViolation("the batch at offset %d has changed, but the pass ended at offset %d", b.BaseOffset,
					m.end)
			}
			continue
		case b.Control():
			m.checkMarker(i, kept)
		default:
			m.checkRecords(i, kept)
		}
		m.checkHeader(i, kept, last)
	}
	if result.Removed != removed {
		m.reportViolation("the cleaner reports %d removed records, but has removed %d", result.Removed, removed)
	}
}

// awaitsBackup reports whether the backup or a replica may still lack an offset.
func (m *model) awaitsBackup(offset record.Offset) bool {
	return m.plan.Keeps && offset >= m.plan.KeepFrom
}

// expired reports whether the tombstones or the marker of a batch are due for removal.
func (m *model) expired(b *record.Batch) bool {
	horizon, has := b.Horizon()
	return has && horizon <= m.plan.Now && !m.awaitsBackup(b.LastOffset())
}

func (m *model) checkRecords(i int, kept *record.Batch) {
	b, tombstones := &m.sources[i], false
	left := m.entries[i]
	if kept == nil {
		left = nil
	} else if kept.CRC != b.CRC {
		left = m.decode(kept)
	}
	for _, e := range m.entries[i] {
		obsolete := m.aborted[i] ||
			e.key != nil && (m.lastBelowEnd[string(e.key)] > e.offset || e.value == nil && m.expired(b))
		stays := len(left) > 0 && left[0].offset == e.offset
		switch {
		case stays && obsolete:
			m.reportViolation("the record at offset %d remains, although it is aborted, superseded or expired",
				e.offset)
		case stays && !e.equal(&left[0]):
			m.reportViolation("the record at offset %d has changed from %+v to %+v", e.offset, e, left[0])
		case !stays && !obsolete && (e.key == nil || m.lastOverall[string(e.key)] <= e.offset):
			m.reportViolation("the record at offset %d is gone, although it is the last one of its key", e.offset)
		}
		if stays {
			left, tombstones = left[1:], tombstones || e.key != nil && e.value == nil
		}
	}
	if len(left) > 0 {
		m.reportViolation("the compacted log has a record at offset %d, which the original log lacks", left[0].offset)
	}
	if tombstones {
		m.checkHorizon(b, kept)
	}
}

// checkHorizon verifies that the first pass that keeps a tombstone, or a marker whose transaction has no records left,
// sets its delete horizon. No later pass may change the horizon.
func (m *model) checkHorizon(b, kept *record.Batch) {
	want, has := b.Horizon()
	if !has {
		want = m.plan.Now + record.UnixMillis(min(m.plan.RetentionMs, math.MaxInt64-int64(m.plan.Now)))
	}
	if got, has := kept.Horizon(); !has || got != want {
		m.reportViolation("the batch at offset %d has the delete horizon %d (set: %t), expected %d", b.BaseOffset, got,
			has,
			want)
	}
}

// checkMarker verifies that a marker stays while its transaction has records, and from then on until its delete
// horizon. A mirror's reset marker always stays, because recovery would otherwise mix the producers of two clusters.
func (m *model) checkMarker(i int, kept *record.Batch) {
	b := &m.sources[i]
	if b.Count == 0 {
		return
	}
	begin, records, batches := record.Offset(0), false, false
	for j := range i {
		switch earlier := &m.sources[j]; {
		case earlier.ProducerID != b.ProducerID || earlier.Attributes&record.AttrTransactional == 0:
		case !earlier.Control():
			records, batches = records || earlier.Count > 0, true
		case earlier.Count > 0:
			begin, records = earlier.NextOffset(), false
		}
	}
	switch stays := kept != nil && kept.Count > 0; {
	case b.ProducerID == math.MaxInt64:
		if !stays {
			m.reportViolation("the reset marker at offset %d is gone", b.BaseOffset)
		}
	case !stays && (records || !m.expired(b)):
		m.reportViolation("the marker at offset %d is gone before its transaction's records or its delete horizon",
			b.BaseOffset)
	case !stays, batches, m.expired(b) && m.snapshotNeedsMarker(b, begin), m.awaitsBackup(b.BaseOffset):
	case m.expired(b):
		m.reportViolation("the marker at offset %d remains after its delete horizon", b.BaseOffset)
	default:
		m.checkHorizon(b, kept)
	}
}

// checkHeader verifies that a batch keeps its offsets, leader epoch and producer. Without records, it remains only as
// the first batch of a leader epoch, the last one of a producer, or the last one of a segment.
func (m *model) checkHeader(i int, kept *record.Batch, last bool) {
	b := &m.sources[i]
	beginsEpoch := i == 0 || m.sources[i-1].LeaderEpoch != b.LeaderEpoch
	ofProducer := slices.ContainsFunc(m.plan.Producers, func(p producer.Last) bool {
		return p.ID == b.ProducerID &&
			(p.Offset == b.LastOffset() || p.Offset == record.NoOffset && b.Control() && p.Epoch == b.ProducerEpoch)
	})
	switch {
	case kept == nil && (beginsEpoch || ofProducer):
		m.reportViolation("the batch at offset %d is gone, but begins a leader epoch or is its producer's last",
			b.BaseOffset)
	case kept == nil:
	case kept.LastOffset() != b.LastOffset() || kept.LeaderEpoch != b.LeaderEpoch:
		m.reportViolation("the batch at offset %d has a different last offset or leader epoch", b.BaseOffset)
	case kept.Count == 0 && !beginsEpoch && !ofProducer && !last:
		m.reportViolation("the empty batch at offset %d remains without a reason", b.BaseOffset)
	case (kept.Count > 0 || ofProducer) && (kept.ProducerID != b.ProducerID || kept.ProducerEpoch != b.ProducerEpoch ||
		kept.BaseSequence != b.BaseSequence || kept.Control() != b.Control()):
		m.reportViolation("the batch at offset %d has a different producer, sequence number or type", b.BaseOffset)
	}
}
