package segment

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/internal/badblock"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// A lost range may have held the marker of any transaction that was open before it. If recovery left such a transaction
// open, it would take the outcome of its producer's next transaction, or never end. Recovery therefore settles each one
// by the first of these rules that applies (decision 4):
//
//  1. The corrupt bytes identify the lost batches: they are data, or a marker that its CRC can correct.
//  2. The transaction index has the abort, within the range or after it.
//  3. The next producer snapshot has the transaction as still open.
//  4. The outcome is unknown. The transaction ends, and its offsets are lost too.
//
// A missing index entry does not prove a commit: the index has no CRC, and a transaction of rule 4 has no entry either.

// lostMarker is the end of a transaction within a lost range.
type lostMarker struct {
	producer      record.ProducerID
	first, offset record.Offset
}

// loseBatches records the offsets from the log end up to an offset as lost, and settles the open transactions. The
// corrupt bytes extend from pos to end, which is 0 if no valid batch follows them.
func (r *recovery) loseBatches(sc *batchscan.Scanner, pos, end int64, to record.Offset, why string) error {
	from := r.log.next
	r.lose(to, why)
	if from < to && to > r.from {
		if err := r.markForRescan(from); err != nil {
			return err
		}
	}
	for from < to && to > r.from {
		b, ok, err := sc.Identify(pos)
		if err != nil {
			return err
		}
		b.BaseOffset, pos = from, pos+int64(b.Size)
		// A misdirected write may have left the header of another batch, which would not fill the range exactly.
		if !ok || b.NextOffset() > to || end > 0 && (pos > end || pos < end && b.NextOffset() == to) {
			break
		}
		if b.Control() && from >= r.from {
			if e := r.producers[b.ProducerID]; e != nil && e.Open {
				r.log.lostMarkers = append(r.log.lostMarkers, lostMarker{e.ID, e.TxnFirst, from})
			}
			r.applyBatch(&b)
		}
		from = b.NextOffset()
	}
	return r.settleTransactions(from, to, true)
}

// settleAtGap settles the open transactions at a gap between two segments. Compaction also leaves such gaps, and the
// cleaner checkpoint may be missing or stale. Only the snapshot at the end of the gap shows that a marker was in it.
func (r *recovery) settleAtGap(from, to record.Offset) error {
	if from = max(from, r.cleaned, r.from); from >= to || r.txns.Len() == 0 {
		return nil
	}
	if _, at, err := r.nextSnapshot(to); at != to || err != nil {
		return err
	}
	return r.settleTransactions(from, to, false)
}

// settleTransactions applies rules 2 to 4 to lost offsets of which nothing is known. inSegment reports whether they
// belong to the segment that is being scanned, whose transaction index has not been rewritten yet.
func (r *recovery) settleTransactions(from, to record.Offset, inSegment bool) (err error) {
	if from = max(from, r.from); from >= to {
		return nil
	}
	var indexed []stream.AbortedTxn
	if inSegment {
		if indexed, err = r.previouslyAborted(); err != nil {
			return err
		}
	}
	later, _, err := r.nextSnapshot(to)
	if err != nil {
		return err
	}
	abortedLater, next := map[record.ProducerID]bool{}, from
	for _, a := range indexed {
		e := r.producers[a.Producer]
		hidesNoBatch := e == nil || !e.Open && e.Last().Offset < a.First
		switch {
		case a.Last < next:
		case hidesNoBatch && a.Last < to: // A snapshot may still have the transaction as open.
			r.aborted, next = append(r.aborted, a), a.Last+1
		case e == nil || !e.Open || e.TxnFirst != a.First:
		case a.Last < to:
			r.endInLostRange(e, a.Last)
			a.Stable, next = r.txns.Open(a.Last+1), a.Last+1
			r.aborted = append(r.aborted, a)
		default:
			abortedLater[e.ID] = true
		}
	}
	for _, e := range r.producers.Entries() {
		// Compaction may have removed the first batches of the transaction since the snapshot was written.
		continues := func(x producer.Entry) bool { return x.ID == e.ID && x.Open && x.TxnFirst <= e.TxnFirst }
		if e.Open && !abortedLater[e.ID] && !slices.ContainsFunc(later, continues) {
			r.loseTransaction(&e, from, to)
			r.endInLostRange(r.producers[e.ID], from)
		}
	}
	return nil
}

// endInLostRange ends a producer's open transaction at a lost offset.
func (r *recovery) endInLostRange(e *producer.Entry, offset record.Offset) {
	m := lostMarker{e.ID, e.TxnFirst, offset}
	r.log.lostMarkers = append(r.log.lostMarkers, m)
	r.applyLostMarker(m)
}

// applyLostMarker ends the marker's transaction, if it is open.
func (r *recovery) applyLostMarker(m lostMarker) {
	if e := r.producers[m.producer]; e != nil && e.Open && e.TxnFirst == m.first {
		r.txns.End(m.first, m.offset)
		e.Open, e.TxnFirst = false, 0
	}
}

// applyLostMarkers repeats what recovery has decided about the transactions that end below an offset.
func (r *recovery) applyLostMarkers(below record.Offset) {
	for _, m := range r.log.lostMarkers {
		if m.offset < below {
			r.applyLostMarker(m)
		}
	}
}

// loseTransaction records the offsets from the first to the last batch of an open transaction as lost, except for those
// that are lost already. Its marker may have been between the offsets from and to.
func (r *recovery) loseTransaction(e *producer.Entry, from, to record.Offset) {
	rest := contract.OffsetRange{From: e.TxnFirst, To: from, LostMarker: from,
		Why: fmt.Sprintf("the outcome of the transaction of producer %d that begins at offset %d is unknown, "+
			"because its marker may have been in the lost offsets %d to %d", e.ID, e.TxnFirst, from, to-1)}
	if last := e.Last().Offset; last >= e.TxnFirst {
		rest.To = last + 1
	}
	var added []contract.OffsetRange
	for _, x := range r.lost { // the last one begins at or after rest.To
		part := rest
		if part.To = min(rest.To, x.From); part.From < part.To {
			added = append(added, part)
		}
		rest.From = max(rest.From, x.To)
	}
	r.lost = append(r.lost, added...)
	slices.SortFunc(r.lost, func(a, b contract.OffsetRange) int { return cmp.Compare(a.From, b.From) })
}

// previouslyAborted returns the well-formed entries that the transaction index of the current segment had at startup.
func (r *recovery) previouslyAborted() (list []stream.AbortedTxn, err error) {
	err = r.writer.onFile(r.log.folder+"/"+formats.TxnIndexName(r.log.last().base), func(file vfs.File) error {
		size, err := file.Size()
		if err != nil || size < formats.TxnEntry {
			return err
		}
		text := make([]byte, size-size%formats.TxnEntry)
		if _, err := badblock.Filled(file).ReadAt(text, 0); err != nil {
			return err
		}
		for p := range slices.Chunk(text, formats.TxnEntry) {
			if a, err := formats.ParseTxn(p); err == nil {
				list = append(list, a)
			}
		}
		return nil
	})
	if errors.Is(err, vfs.ErrNotExist) {
		return nil, nil
	}
	return list, err
}

// nextSnapshot returns the first valid producer snapshot at or after an offset, and its own offset or NoOffset.
func (r *recovery) nextSnapshot(from record.Offset) ([]producer.Entry, record.Offset, error) {
	first, _ := slices.BinarySearch(r.names, formats.SnapshotName(from))
	for _, name := range r.names[first:] {
		at, ok := formats.ParseSnapshotName(name)
		if !ok {
			continue
		}
		text, err := readSmall(r.writer.fs, r.log.folder+"/"+name, false)
		if err != nil {
			return nil, record.NoOffset, err
		}
		if entries, err := formats.ParseSnapshot(text); err == nil {
			return entries, at, nil
		}
	}
	return nil, record.NoOffset, nil
}
