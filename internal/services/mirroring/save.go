package mirroring

import (
	"cmp"
	"slices"

	"odradek/core/errcode"
	"odradek/core/record"
)

// Saver stores the records that a rejoin removes.
type Saver interface {
	// Create creates the file for a partition's committed records. If undecided is set, it creates the file for records
	// whose transaction has no marker. It is called only if there is a record to write.
	Create(topic string, partition int32, undecided bool) (RecordFile, error)
}

// RecordFile is a file that a Saver is writing.
type RecordFile interface {
	// Write adds a record, which is valid only during the call.
	Write(offset record.Offset, timestamp record.UnixMillis, r *record.Record) error
	// Commit makes the file durable. It fails if a different file of that name exists.
	Commit() error
}

// txnMarker is a commit or abort marker.
type txnMarker struct {
	offset record.Offset
	commit bool
}

// partitionSaver finds and saves the records of one partition that a rejoin will remove.
type partitionSaver struct {
	s       *Session
	at      partition
	plan    *RejoinPartition
	markers map[record.ProducerID][]txnMarker // the markers at or after plan.From, by producer
	resets  []record.Offset
	// openTxnStarts has the first offset of each transaction that was open at plan.From and is committed only in the
	// local log.
	openTxnStarts map[record.ProducerID]record.Offset
}

func (x *partitionSaver) read(side Side, within span, visit func(*record.Batch) bool) error {
	return (&reader{s: x.s, side: side, p: x.at, span: within, fetchBytes: scanBytes}).each(visit)
}

// save saves the committed records at or after p.From. It also saves earlier records whose transaction is committed
// only in the local log. It omits the records that the source has.
func (s *Session) save(at partition, p *RejoinPartition, files Saver) error {
	if p.Saved, p.Undecided = 0, 0; p.From >= p.End {
		return nil
	}
	s.Progress("saving the records of " + at.String())
	x := partitionSaver{s: s, at: at, plan: p, markers: map[record.ProducerID][]txnMarker{},
		openTxnStarts: map[record.ProducerID]record.Offset{}}
	err := x.read(Local, span{p.From, p.End}, func(b *record.Batch) bool {
		if m, ok := b.Marker(); b.Resets() {
			x.resets = append(x.resets, b.BaseOffset)
		} else if ok {
			x.markers[b.ProducerID] = append(x.markers[b.ProducerID], txnMarker{b.BaseOffset, m.Commit})
		}
		return true
	})
	if err == nil {
		err = x.findOpenTxnStarts()
	}
	if err == nil {
		err = x.dropCommittedOnSource()
	}
	if err != nil {
		return err
	}
	return x.write(files)
}

// outcome reports whether the producer's transaction that is open at the given offset commits, and whether its outcome
// is known.
func (x *partitionSaver) outcome(id record.ProducerID, at record.Offset) (commit, decided bool) {
	ends := x.markers[id]
	i, _ := slices.BinarySearchFunc(ends, at,
		func(e txnMarker, at record.Offset) int { return cmp.Compare(e.offset, at) })
	j, _ := slices.BinarySearch(x.resets, at)
	if j < len(x.resets) && (i == len(ends) || x.resets[j] < ends[i].offset) {
		return false, true
	}
	return i < len(ends) && ends[i].commit, i < len(ends)
}

// findOpenTxnStarts finds the transactions that begin before plan.From and commit after it. It reads the log backwards
// until it has found the first offset of each.
func (x *partitionSaver) findOpenTxnStarts() error {
	unknown := map[record.ProducerID]bool{}
	for id := range x.markers { // any order: fills a map
		if commit, _ := x.outcome(id, x.plan.From); commit {
			unknown[id] = true
		}
	}
	to := x.plan.From
	for step := record.Offset(compareWindowSize); len(unknown) > 0 && to > x.plan.local.Start; step *= stepGrowth {
		from := max(to-step, x.plan.local.Start)
		first, ended, reset := map[record.ProducerID]record.Offset{}, map[record.ProducerID]bool{}, false
		if err := x.read(Local, span{from, to}, func(b *record.Batch) bool {
			switch _, open := first[b.ProducerID]; {
			case b.Resets():
				clear(first)
				reset = true
			case !unknown[b.ProducerID] || b.Attributes&record.AttrTransactional == 0:
			case b.Control():
				delete(first, b.ProducerID)
				ended[b.ProducerID] = true
			case !open:
				first[b.ProducerID], ended[b.ProducerID] = b.BaseOffset, ended[b.ProducerID] || b.BaseSequence == 0
			}
			return true
		}); err != nil {
			return err
		}
		for id := range unknown { // any order: producers are independent
			if offset, open := first[id]; open {
				x.openTxnStarts[id] = offset
			}
			if reset || ended[id] {
				delete(unknown, id)
			}
		}
		to = from
	}
	return nil
}

// dropCommittedOnSource removes the transactions that are also committed on the source from openTxnStarts.
func (x *partitionSaver) dropCommittedOnSource() error {
	unknown := map[record.ProducerID]bool{}
	for id := range x.openTxnStarts { // any order: fills a map
		unknown[id] = true
	}
	if len(unknown) == 0 || x.plan.From < x.plan.source.start {
		return nil
	}
	next := x.plan.From
	return x.read(Source, span{next, x.plan.source.end}, func(b *record.Batch) bool {
		if b.Resets() || b.BaseOffset > next || b.Count == 0 { // a later marker may belong to another transaction
			return false
		}
		if m, ok := b.Marker(); ok && unknown[b.ProducerID] {
			if delete(unknown, b.ProducerID); m.Commit {
				delete(x.openTxnStarts, b.ProducerID)
			}
		}
		next = b.NextOffset()
		return len(unknown) > 0
	})
}

func (x *partitionSaver) write(files Saver) error {
	p, from := x.plan, x.plan.From
	for _, first := range x.openTxnStarts { // any order: computes a minimum
		from = min(from, first)
	}
	var open [2]RecordFile // the files for committed and for undecided records
	var writeErr error
	source := &reader{s: x.s, side: Source, p: x.at, fetchBytes: scanBytes,
		span: span{max(from, p.source.start), min(p.End, p.source.end)}}
	err := x.read(Local, span{max(from, p.local.Start), p.End}, func(b *record.Batch) bool {
		commit, decided, lowestToSave := true, true, p.From
		if b.Attributes&record.AttrTransactional != 0 {
			commit, decided = x.outcome(b.ProducerID, max(b.BaseOffset, p.From))
			if first, ok := x.openTxnStarts[b.ProducerID]; ok && b.BaseOffset >= first {
				lowestToSave = p.local.Start
			}
		}
		if b.Control() || decided && !commit || b.NextOffset() <= lowestToSave {
			return true
		}
		file, count := &open[0], &p.Saved
		if !decided {
			file, count = &open[1], &p.Undecided
		}
		records := b.Records(x.s.Codec, nil)
		for writeErr == nil && records.Next() {
			offset := b.BaseOffset + record.Offset(records.Record.OffsetDelta)
			if offset < lowestToSave {
				continue
			}
			timestamp, exists := b.Timestamp(&records.Record), false
			exists, writeErr = source.hasPlainRecord(offset, contentSum(timestamp, &records.Record))
			if exists || writeErr != nil {
				continue
			}
			if *file == nil {
				*file, writeErr = files.Create(x.at.topic, x.at.index, !decided)
			}
			if writeErr == nil {
				writeErr = (*file).Write(offset, timestamp, &records.Record)
				*count++
			}
		}
		if records.Err() != nil {
			writeErr = undecodable(Local, x.at, b.BaseOffset, records.Err())
		}
		return writeErr == nil
	})
	for _, file := range open {
		if err = cmp.Or(err, writeErr); err == nil && file != nil {
			err = file.Commit()
		}
	}
	return err
}

// hasPlainRecord reports whether a log has a record with the given content at an offset, outside a transaction. A
// restore from a continuous backup keeps offsets but removes producer IDs, so its records differ only in those. The
// offsets of successive calls must ascend.
func (r *reader) hasPlainRecord(offset record.Offset, content uint64) (bool, error) {
	for {
		if len(r.digests) == 0 {
			r.start = max(r.start, offset)
		}
		d, err := r.peek()
		if codeOf(err) == errcode.OffsetOutOfRange {
			if err = r.skipDeleted(); err == nil {
				continue
			}
		}
		if err != nil || d == nil || d.offset > offset {
			return false, err
		}
		if d.offset == offset {
			return d.content == content && d.producer == record.NoProducer && !d.marker, nil
		}
		r.digests = r.digests[1:]
	}
}

// skipDeleted continues at the log start offset. If that is no later, the log has lost its end, and the read ends.
func (r *reader) skipDeleted() error {
	_, logs, err := r.s.spans(r.side, r.p.topic)
	if start := spanAt(logs, int(r.p.index)).start; start > r.start {
		r.start = start
	} else {
		r.start = r.end
	}
	return err
}
