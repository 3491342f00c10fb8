package mirroring

import (
	"cmp"
	"slices"

	"odradek/core/record"
)

// Saver stores the records that a rejoin removes.
type Saver interface {
	// Create begins the file of a partition's committed records or, with undecided, that of the records of transactions
	// without a marker. It is called only if there is such a record.
	Create(topic string, partition int32, undecided bool) (RecordFile, error)
}

// RecordFile is a file that a Saver is writing.
type RecordFile interface {
	// Write adds a record, which is valid only during the call.
	Write(offset record.Offset, timestamp record.UnixMillis, r *record.Record) error
	// Commit makes the file durable. It fails if a different file of that name exists.
	Commit() error
}

// ending is the marker of a transaction.
type ending struct {
	offset record.Offset
	commit bool
}

// saving finds the records of one partition that must be saved.
type saving struct {
	s      *Session
	at     partition
	plan   *RejoinPartition
	endsOf map[record.ProducerID][]ending // from plan.From on
	resets []record.Offset
	// earlier has the first offset of each transaction that was open at plan.From and is committed only here.
	earlier map[record.ProducerID]record.Offset
}

func (x *saving) read(side Side, within span, visit func(*record.Batch) bool) error {
	return (&reader{s: x.s, side: side, p: x.at, span: within, size: scanBytes}).each(visit)
}

// save writes the committed records from p.From on, and the earlier records of transactions that only this log commits.
func (s *Session) save(at partition, p *RejoinPartition, files Saver) error {
	if p.Saved, p.Undecided = 0, 0; p.From >= p.End {
		return nil
	}
	s.Progress("saving the records of " + at.String())
	x := saving{s: s, at: at, plan: p, endsOf: map[record.ProducerID][]ending{},
		earlier: map[record.ProducerID]record.Offset{}}
	err := x.read(Local, span{p.From, p.End}, func(b *record.Batch) bool {
		if m, ok := b.Marker(); b.Resets() {
			x.resets = append(x.resets, b.BaseOffset)
		} else if ok {
			x.endsOf[b.ProducerID] = append(x.endsOf[b.ProducerID], ending{b.BaseOffset, m.Commit})
		}
		return true
	})
	if err == nil {
		err = x.findEarlier()
	}
	if err == nil {
		err = x.dropCommittedOnSource()
	}
	if err != nil {
		return err
	}
	return x.write(files)
}

// outcome returns how the transaction that a producer has open at an offset ends.
func (x *saving) outcome(id record.ProducerID, at record.Offset) (commit, decided bool) {
	ends := x.endsOf[id]
	i, _ := slices.BinarySearchFunc(ends, at, func(e ending, at record.Offset) int { return cmp.Compare(e.offset, at) })
	j, _ := slices.BinarySearch(x.resets, at)
	if j < len(x.resets) && (i == len(ends) || x.resets[j] < ends[i].offset) {
		return false, true
	}
	return i < len(ends) && ends[i].commit, i < len(ends)
}

// findEarlier reads backwards until it has seen where each transaction begins whose commit marker is the first marker
// of its producer among the diverged offsets.
func (x *saving) findEarlier() error {
	unknown := map[record.ProducerID]bool{}
	for id := range x.endsOf { // any order: fills a map
		if commit, _ := x.outcome(id, x.plan.From); commit {
			unknown[id] = true
		}
	}
	to := x.plan.From
	for step := record.Offset(window); len(unknown) > 0 && to > x.plan.local.Start; step *= stepGrowth {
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
				x.earlier[id] = offset
			}
			if reset || ended[id] {
				delete(unknown, id)
			}
		}
		to = from
	}
	return nil
}

// dropCommittedOnSource forgets the earlier transactions that the source commits too.
func (x *saving) dropCommittedOnSource() error {
	unknown := map[record.ProducerID]bool{}
	for id := range x.earlier { // any order: fills a map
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
				delete(x.earlier, b.ProducerID)
			}
		}
		next = b.NextOffset()
		return len(unknown) > 0
	})
}

func (x *saving) write(files Saver) error {
	p, from := x.plan, x.plan.From
	for _, first := range x.earlier { // any order: the lowest
		from = min(from, first)
	}
	var open [2]RecordFile // of committed and of undecided records
	var failed error
	err := x.read(Local, span{max(from, p.local.Start), p.End}, func(b *record.Batch) bool {
		commit, decided, least := true, true, p.From
		if b.Attributes&record.AttrTransactional != 0 {
			commit, decided = x.outcome(b.ProducerID, max(b.BaseOffset, p.From))
			if first, ok := x.earlier[b.ProducerID]; ok && b.BaseOffset >= first {
				least = p.local.Start
			}
		}
		if b.Control() || decided && !commit || b.NextOffset() <= least {
			return true
		}
		file, count := &open[0], &p.Saved
		if !decided {
			file, count = &open[1], &p.Undecided
		}
		records := b.Records(x.s.Codec, nil)
		for failed == nil && records.Next() {
			offset := b.BaseOffset + record.Offset(records.Record.OffsetDelta)
			if offset >= least && *file == nil {
				*file, failed = files.Create(x.at.topic, x.at.index, !decided)
			}
			if offset >= least && failed == nil {
				failed = (*file).Write(offset, b.Timestamp(&records.Record), &records.Record)
				*count++
			}
		}
		if records.Err() != nil {
			failed = undecodable(Local, x.at, b.BaseOffset, records.Err())
		}
		return failed == nil
	})
	for _, file := range open {
		if err = cmp.Or(err, failed); err == nil && file != nil {
			err = file.Commit()
		}
	}
	return err
}
