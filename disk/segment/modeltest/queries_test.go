package modeltest

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/share"
)

// query asks one random question about a random range of a log.
func (w *world) query(l *log) {
	if !w.isReadable(l) || l.start >= l.written {
		return
	}
	q := contract.LocatePartition{Stream: l.id, MaxBytes: pick[int32](w.rng, 1, 150, 500, math.MaxInt32),
		Committed: w.oneIn(2)}
	q.From = w.between(l.start, l.written-1)
	q.From, q.Limit = l.readable(q.From, pick(w.rng, l.written, w.between(q.From+1, l.written)))
	for offset := q.From; offset < q.Limit; offset++ {
		if l.entryAt(offset) == nil { // Recovery has skipped these offsets after a corrupt log end.
			q.Limit = offset
		}
	}
	if q.From >= q.Limit {
		return
	}
	questions := []func(*log, contract.LocatePartition) error{w.fetchOnce, w.lookUpTime, w.lookUpTime, w.load,
		w.listBatches, w.buildDeadLetters, w.upload}
	i := w.rng.IntN(len(questions))
	if err := questions[i](l, q); err != nil {
		w.Fatalf("%v: question %d from %d below %d, %d bytes: %v", l, i, q.From, q.Limit, q.MaxBytes, err)
	}
}

func (w *world) fetchOnce(l *log, q contract.LocatePartition) error {
	_, err := w.fetch(l, q)
	return err
}

func (w *world) lookUpTime(l *log, q contract.LocatePartition) error {
	q.From, q.Limit = l.readable(l.start, q.Limit)
	batches := l.within(q.From, q.Limit)
	if len(batches) == 0 {
		return nil
	}
	q.ByTime = true
	q.Timestamp = pick(w.rng, pick(w.rng, batches...).entries...).timestamp + pick[record.UnixMillis](w.rng, 0, 0, 1)
	got := w.locate(q)
	if got.Lost != nil {
		w.reportedLost(l, got.Lost)
	}
	if got.Err != errcode.None {
		return w.justifyError(l, got.Err, 0, l.end, false)
	}
	for _, b := range batches {
		for _, e := range b.entries {
			switch {
			case e.offset < q.From || e.offset >= q.Limit || e.timestamp < q.Timestamp:
			case got.Offset == e.offset && got.Timestamp == e.timestamp && got.Epoch == b.LeaderEpoch:
				return nil
			case !e.mayGo && !l.mayHideTimestamp(b):
				return fmt.Errorf("time %d leads to %+v, want offset %d", q.Timestamp, got, e.offset)
			}
		}
	}
	if got.Offset != record.NoOffset {
		return fmt.Errorf("time %d leads to %+v, want no offset", q.Timestamp, got)
	}
	return nil
}

// load reads as a coordinator does.
func (w *world) load(l *log, q contract.LocatePartition) error {
	got := w.answer(contract.Job{Kind: contract.JobLoad, Stream: l.id, From: q.From, Plain: q.Committed}).Loaded
	if got.Lost != nil {
		w.reportedLost(l, got.Lost)
	}
	if got.Err != errcode.None {
		return w.justifyError(l, got.Err, q.From, l.end, false)
	}
	if len(got.Bytes) == 0 && q.From >= l.cleanedTo {
		return fmt.Errorf("the load is empty")
	}
	if !q.Committed {
		_, _, err := w.compareBatches(l, got.Bytes, q.From, l.end)
		return err
	}
	for it := record.StoredBatches(got.Bytes); it.Next(); {
		for _, e := range w.decode(&it.Batch) {
			if want := l.entryAt(e.offset); want == nil || !want.equals(e.key, e.value) {
				return fmt.Errorf("the load has %+v, want %+v", e, want)
			}
		}
		if it.Batch.Attributes.Codec() != record.CodecNone {
			return fmt.Errorf("the batch at offset %d is compressed", it.Batch.BaseOffset)
		}
	}
	return nil
}

func (h *history) entryAt(offset record.Offset) *entry {
	for _, b := range h.within(offset, offset+1) {
		return &b.entries[offset-b.BaseOffset]
	}
	return nil
}

// listBatches reads as a share partition does.
func (w *world) listBatches(l *log, q contract.LocatePartition) error {
	if last := l.within(q.Limit-1, q.Limit); len(last) > 0 {
		q.Limit = last[0].NextOffset()
	}
	got := w.answer(contract.Job{Kind: contract.JobListBatches, Stream: l.id, Locate: []contract.LocatePartition{q},
		Budget: pick[int64](w.rng, 1, 3, 100)}).Located
	if code := got.Partitions[0].Err; code != errcode.None {
		return w.justifyError(l, code, q.From, l.end, q.Committed)
	}
	if len(got.Batches) == 0 {
		return fmt.Errorf("no batch is listed")
	}
	from := q.From
	for _, info := range got.Batches {
		if info.Base > from || info.Next <= from || info.Next > q.Limit {
			return fmt.Errorf("%+v does not continue at offset %d", info, from)
		}
		data, err := w.read(l, info.Extent(l.id))
		if info.Size > 0 && err == nil {
			_, _, err = w.compareBatches(l, data, from, info.Next)
		}
		if info.Size > 0 && err != nil {
			return err
		}
		for _, b := range l.within(from, info.Next) {
			isEmpty := info.Size == 0 && !slices.ContainsFunc(b.entries, func(e entry) bool { return !e.mayGo })
			if err := l.compareOutcome(b, info.Aborted); err != nil && q.Committed && !isEmpty {
				return err
			}
			if _, aborted := l.outcome(b); info.Size == 0 && !isEmpty && !(aborted && q.Committed) {
				return fmt.Errorf("offset %d is listed without its records", b.BaseOffset)
			}
		}
		from = info.Next
	}
	return nil
}

func (w *world) buildDeadLetters(l *log, q contract.LocatePartition) error {
	got := w.answer(contract.Job{Kind: contract.JobDeadLetters, Stream: l.id, DeadLetters: &contract.DeadLetters{
		Ranges: []contract.DeadLetterRange{{First: q.From, Next: q.Limit}}, LogStart: l.start, Copy: true,
		MaxBytes: pick[int32](w.rng, 6000, 1<<20)}}).Located.DeadLetters
	if got.Err != errcode.None {
		return w.justifyError(l, got.Err, q.From, q.Limit, false)
	}
	letters := map[record.Offset]entry{}
	for it := record.Batches(got.Data); it.Next(); {
		for records := it.Batch.Records(nil, nil); records.Next(); {
			r := &records.Record
			at := slices.IndexFunc(r.Headers, func(h record.Header) bool { return string(h.Key) == share.HeaderOffset })
			offset, err := strconv.Atoi(string(r.Headers[at].Value))
			w.must(err)
			letters[record.Offset(offset)] = entry{key: r.Key, value: r.Value}
		}
	}
	for offset := q.From; offset < max(got.Next, q.From+1); offset++ {
		b, want := l.within(offset, offset+1)[0], l.entryAt(offset)
		letter, ok := letters[offset]
		mayLack := want.mayGo || l.harm.exists() || w.p.faulted
		switch {
		case b.Control() && !ok, ok && !b.Control() && want.equals(letter.key, letter.value):
		case !ok || !mayLack || letter.key != nil || letter.value != nil:
			return fmt.Errorf("the dead letter for offset %d is %+v (%t), want %+v", offset, letter, ok, want)
		}
	}
	return nil
}

// upload asks what a JobTier asks of a log. Package disk/object/jobs has its own model for the rest of such a job.
func (w *world) upload(l *log, q contract.LocatePartition) error {
	if l.harm.exists() || w.p.faulted {
		return nil
	}
	defer w.withoutFaults()()
	w.generated.jobs[contract.JobTier] = true
	batches := l.within(q.From, q.Limit)
	from, to := batches[0].BaseOffset, batches[len(batches)-1].NextOffset()
	v, _, _ := w.p.View(l.id)
	if lost, found := v.Damage(from, to); found {
		w.reportedLost(l, &lost)
	}
	parts, err := v.Parts(from, to)
	w.must(err)
	var data []byte
	for _, part := range parts {
		file, err := v.Open(&part)
		if err != nil {
			return w.unlessReplaced(l, err)
		}
		piece := make([]byte, part.End-part.Pos)
		_, err = file.ReadAt(piece, part.Pos)
		data = append(data, piece...)
		w.must(err)
	}
	served, next, err := w.compareBatches(l, data, from, to)
	if err != nil || next < to && to > l.cleanedTo {
		return fmt.Errorf("the parts end at offset %d: %v", next, err)
	}
	aborted, err := v.Aborted(from, to)
	w.must(err)
	if err := l.compareAborted(served, aborted); err != nil {
		return err
	}
	producers, at, err := v.Snapshot(to)
	if err != nil || len(producers) == 0 {
		return w.unlessReplaced(l, err)
	}
	then := *l
	then.history = l.below(at)
	return then.compareProducers(producers.Entries())
}

// unlessReplaced accepts an error of a reader that opens files by their names, while an operation renames them.
func (w *world) unlessReplaced(l *log, err error) error {
	if l.inFlight > 0 || w.p.compaction.of(l) || w.p.move.of(l) || w.p.repair.of(l) {
		return nil
	}
	return err
}
