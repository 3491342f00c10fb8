package modeltest

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/sharejobs"
)

// check compares all records of a log with the history, and asks one more random question.
func (w *world) check(l *log) {
	l.changed = false
	w.fetchAll(l, l.start)
	defer w.withoutFaults()()
	w.query(l)
}

// isReadable reports whether the core would serve the log.
func (w *world) isReadable(l *log) bool { return l.cut == nil && l.phase == open && !w.p.failed }

func (w *world) fetchAll(l *log, from record.Offset) {
	if w.isReadable(l) && !w.p.faulted {
		w.must(w.compareAll(l, from))
	}
}

// compareAll reads a log to its end, like a consumer.
func (w *world) compareAll(l *log, from record.Offset) error {
	defer w.withoutFaults()()
	maxBytes, readsAhead := int32(math.MaxInt32), false
	if w.oneIn(4) {
		maxBytes, readsAhead = pick[int32](w.rng, 400, 2000), !l.harm.exists()
	}
	for {
		q := contract.LocatePartition{Stream: l.id, MaxBytes: maxBytes, Committed: l.usesTxns,
			MayReadAhead: readsAhead}
		if q.From, q.Limit = l.readable(from, l.written); q.From >= l.written {
			return nil
		}
		next, err := w.fetch(l, q)
		if err != nil {
			return fmt.Errorf("%v: fetch from %d below %d, %d bytes: %w", l, q.From, q.Limit, q.MaxBytes, err)
		}
		from = max(next, q.From+1)
	}
}

func (w *world) answer(job contract.Job) contract.Event {
	w.generated.jobs[job.Kind] = true
	if job.Kind != contract.JobLocate || !job.Locate[0].MayReadAhead {
		return sharejobs.Answer(&job, w.p.View, xorCodec{})
	}
	ev, planned := w.p.readAhead.Answer(&job, w.p.View, xorCodec{})
	for _, prefetch := range planned {
		prefetch.Run(w.p.View)
	}
	return ev
}

func (w *world) locate(q contract.LocatePartition) contract.LocatedPartition {
	job := contract.Job{Kind: contract.JobLocate, Locate: []contract.LocatePartition{q}, Budget: math.MaxInt32}
	return w.answer(job).Located.Partitions[0]
}

// fetch checks the response to one fetch, and returns the offset at which a consumer continues.
func (w *world) fetch(l *log, q contract.LocatePartition) (next record.Offset, _ error) {
	found := w.locate(q)
	if found.Lost != nil {
		w.reportedLost(l, found.Lost)
	}
	if found.Err == errcode.CorruptMessage && found.Lost == nil && !w.p.faulted {
		return 0, errors.New("the disk does not report the corrupt range, so no repair would begin")
	}
	if found.Err != errcode.None {
		return q.From + 1, w.justifyError(l, found.Err, q.From, q.Limit, q.Committed)
	}
	data, err := w.read(l, found.Extents...)
	if err != nil {
		return 0, err
	}
	served, next, err := w.compareBatches(l, data, q.From, q.Limit)
	if err != nil {
		return 0, err
	}
	if len(served) > 1 && len(data) > int(q.MaxBytes) && q.From >= l.cleanedTo {
		return 0, fmt.Errorf("the response has %d bytes", len(data))
	}
	for _, b := range l.within(next, q.Limit) {
		fits := b.NextOffset() <= q.Limit && (len(data) == 0 || len(data)+int(b.Size) <= int(q.MaxBytes))
		switch {
		case len(data) == 0 && b.headerMayGo:
			next = b.NextOffset()
			continue
		case fits && (len(data) == 0 || !b.cleaned && !l.harm.exists() && !w.p.faulted):
			return 0, fmt.Errorf("the response ends before offset %d", b.BaseOffset)
		}
		break
	}
	if q.Committed {
		err = l.compareAborted(served, found.Aborted)
	}
	return next, err
}

func (w *world) read(l *log, extents ...stream.Extent) (data []byte, _ error) {
	defer w.withoutFaults()()
	v, _, _ := w.p.View(l.id)
	for _, x := range extents {
		file, ok := v.File(x)
		if !ok {
			return nil, fmt.Errorf("the log has no file for %+v", x)
		}
		data = append(data, make([]byte, x.Len)...)
		if _, err := file.ReadAt(data[len(data)-int(x.Len):], int64(x.Pos)); err != nil {
			return nil, err
		}
	}
	return data, nil
}

// compareBatches checks that data continues the log at from. It returns the batches of the history that have records
// in it, and the offset after its last batch.
func (w *world) compareBatches(l *log, data []byte, from, limit record.Offset) ([]*batch, record.Offset, error) {
	var served []*batch
	size := 0
	for it := record.StoredBatches(data); it.Next(); {
		got := &it.Batch
		covered := l.within(from, got.NextOffset())
		if len(covered) == 0 || got.NextOffset() > limit {
			return nil, 0, fmt.Errorf("unexpected batch [%d,%d)", got.BaseOffset, got.NextOffset())
		}
		b := covered[len(covered)-1]
		for _, skipped := range covered[:len(covered)-1] {
			if !skipped.headerMayGo && !l.isLost(skipped.BaseOffset, skipped.NextOffset()) {
				return nil, 0, fmt.Errorf("offset %d is skipped silently", skipped.BaseOffset)
			}
		}
		if err := w.compareBatch(got, b); err != nil {
			return nil, 0, fmt.Errorf("the batch at offset %d: %w", got.BaseOffset, err)
		}
		if got.Count > 0 {
			served = append(served, b)
		}
		from, size = got.NextOffset(), size+int(got.Size)
	}
	if size != len(data) {
		return nil, 0, fmt.Errorf("only %d of %d bytes are batches", size, len(data))
	}
	return served, from, nil
}

func (w *world) compareBatch(got *record.Batch, want *batch) error {
	if !want.cleaned {
		if !bytes.Equal(got.Data, want.Data) {
			return fmt.Errorf("it is %x, want %x", got.Data, want.Data)
		}
		return nil
	}
	sameProducer := got.ProducerID == want.ProducerID && got.ProducerEpoch == want.ProducerEpoch &&
		got.BaseSequence == want.BaseSequence && got.Control() == want.Control()
	if got.BaseOffset != want.BaseOffset || got.NextOffset() != want.NextOffset() || got.CheckCRC() != nil ||
		got.LeaderEpoch != want.LeaderEpoch || !sameProducer && (got.Count > 0 || !want.headerMayGo) {
		return fmt.Errorf("compaction has changed its header to %s", got.Append(nil))
	}
	entries := w.decode(got)
	for _, e := range want.entries {
		switch isKept := len(entries) > 0 && entries[0].offset == e.offset; {
		case !isKept && !e.mayGo:
			return fmt.Errorf("compaction has removed offset %d", e.offset)
		case !isKept:
		case e.mustGo:
			return fmt.Errorf("compaction has kept offset %d", e.offset)
		case !e.equals(entries[0].key, entries[0].value) || e.timestamp != entries[0].timestamp:
			return fmt.Errorf("compaction has changed offset %d", e.offset)
		default:
			entries = entries[1:]
		}
	}
	if len(entries) > 0 {
		return fmt.Errorf("compaction has added offset %d", entries[0].offset)
	}
	return nil
}

func (e *entry) equals(key, value []byte) bool {
	return bytes.Equal(e.key, key) && bytes.Equal(e.value, value) && (e.value == nil) == (value == nil)
}

// compareAborted checks that a read_committed consumer would drop exactly the aborted batches.
func (l *log) compareAborted(served []*batch, list []stream.AbortedTxn) error {
	for _, b := range served {
		dropped := slices.ContainsFunc(list, func(a stream.AbortedTxn) bool {
			return a.Producer == b.ProducerID && a.First <= b.BaseOffset && b.BaseOffset < a.Last
		})
		if err := l.compareOutcome(b, dropped); err != nil {
			return fmt.Errorf("%w; the aborted transactions are %v", err, list)
		}
	}
	if !slices.IsSortedFunc(list, func(a, b stream.AbortedTxn) int { return int(a.First - b.First) }) {
		return fmt.Errorf("the aborted transactions %v are not sorted", list)
	}
	return nil
}

func (l *log) compareOutcome(b *batch, dropped bool) error {
	marker, aborted := l.outcome(b)
	undecided := aborted && marker.BaseOffset >= l.written
	if dropped != aborted && !b.Control() && !undecided {
		return fmt.Errorf("offset %d is aborted: %t, want %t", b.BaseOffset, dropped, aborted)
	}
	return nil
}
