package modeltest

import (
	"bytes"
	"fmt"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
)

// xorCodec replaces the compression codecs, which are not under test.
type xorCodec struct{}

func (c xorCodec) Compress(dst, src []byte, id record.CodecID, _ int) ([]byte, error) {
	return c.Decompress(dst, src, id, len(src))
}

func (xorCodec) Decompress(dst, src []byte, _ record.CodecID, limit int) ([]byte, error) {
	if len(src) > limit {
		return nil, record.ErrTooLarge
	}
	for _, c := range src {
		dst = append(dst, c^0x80)
	}
	return dst, nil
}

func (w *world) produceToAll(*log) {
	for _, l := range w.logs {
		if l.phase < deleting {
			w.produce(l)
		}
	}
}

func (w *world) produce(l *log) {
	if l.cut != nil {
		return
	}
	catchesUp := w.oneIn(12)
	for range pick(w.rng, 1, 1, 1, 2, 3) {
		w.append(l, w.drawBatch(l), catchesUp)
	}
}

// drawBatch returns a valid next batch. Producers 1 and 2 are idempotent, and 3 and 4 are transactional.
func (w *world) drawBatch(l *log) record.Batch {
	w.now += 10
	spec := record.PlainSpec(pick(w.rng, 0, 0, 0, record.Attributes(record.CodecGzip)))
	id := pick[record.ProducerID](w.rng, 0, 0, 1, 1, 2)
	if l.usesTxns && !w.oneIn(3) {
		id = pick[record.ProducerID](w.rng, 3, 4)
	}
	if id > 0 && !l.harm.blursProducers() {
		e, _ := l.state.Lookup(id)
		if id >= 3 && w.oneIn(10) || e.Open && w.oneIn(2) {
			marker := record.Marker{Commit: w.oneIn(2), CoordinatorEpoch: int32(l.epoch)}
			return record.NewMarker(id, e.Epoch+pick[int16](w.rng, 0, 0, 1), marker, w.now)
		}
		spec.ProducerID, spec.ProducerEpoch, spec.BaseSequence = id, e.Epoch, 0
		if !e.Open && w.oneIn(10) {
			spec.ProducerEpoch++
		} else if e.Count > 0 {
			spec.BaseSequence = e.Batches[e.Count-1].LastSequence + 1
		}
		if id >= 3 {
			spec.Attributes |= record.AttrTransactional
		}
	}
	var builder record.Builder
	builder.Reset(spec)
	for range pick(w.rng, 1, 1, 2, 4) {
		w.serial++
		key := pick(w.rng, []byte("a"), []byte("a"), []byte("b"), []byte("c"), fmt.Append(nil, w.serial), nil)
		value := append(fmt.Append(nil, w.serial), bytes.Repeat([]byte("v"), w.rng.IntN(2)*w.rng.IntN(w.valueBytes))...)
		if w.oneIn(5) {
			value = nil
		}
		builder.Append(w.now+pick[record.UnixMillis](w.rng, 0, 0, 1, 3, -25, 40), key, value, nil)
	}
	b, err := builder.Build(xorCodec{})
	w.must(err)
	return b
}

func (w *world) append(l *log, b record.Batch, catchesUp bool) {
	if l.core.Append(&b, l.epoch, w.roll, w.now) {
		w.issueRoll(l, b.BaseOffset, catchesUp)
	}
	op := contract.DiskOp{Kind: contract.DiskAppend, Batch: b, Index: l.core.Indexing(), CatchesUp: catchesUp,
		Copied: catchesUp, Sync: l.syncs && !catchesUp, Aborted: l.enterProducer(&b)}
	if op.Sync {
		l.syncedTo, op.Deferrable = b.NextOffset(), !w.oneIn(8)
		op.Silent = op.Deferrable && w.oneIn(2)
	}
	if op.Deferrable {
		l.deferred = append(l.deferred, b.BaseOffset)
	}
	b.Data = bytes.Clone(b.Data)
	b.Stamp()
	l.batches, l.end = append(l.batches, &batch{Batch: b, entries: w.decode(&b)}), b.NextOffset()
	w.issue(l, op)
}

// enterProducer updates the core's producer state, and returns the transaction that the batch aborts, if any.
func (l *log) enterProducer(b *record.Batch) *stream.AbortedTxn {
	change := l.state.Appended(b, 0)
	if change.Kind != producer.TxnAborted {
		return nil
	}
	return &stream.AbortedTxn{Producer: change.Producer, First: change.First, Last: change.Marker,
		Stable: firstOpen(l.state.Entries(), change.Marker+1)}
}

// firstOpen returns the first offset of the oldest open transaction, or end.
func firstOpen(producers []producer.Entry, end record.Offset) record.Offset {
	for _, e := range producers {
		if e.Open {
			end = min(end, e.TxnFirst)
		}
	}
	return end
}

func (w *world) decode(b *record.Batch) (entries []entry) {
	it := b.Records(xorCodec{}, nil)
	for it.Next() {
		r := &it.Record
		entries = append(entries, entry{offset: b.BaseOffset + record.Offset(r.OffsetDelta), timestamp: b.Timestamp(r),
			key: r.Key, value: r.Value})
	}
	w.must(it.Err())
	return entries
}
