package segment

import (
	"errors"
	"fmt"

	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
)

// restoreProducers loads the producer state of a snapshot.
func (r *recovery) restoreProducers(entries []producer.Entry) {
	for _, e := range entries {
		kept := e
		if r.producers[e.ID] = &kept; e.Open {
			r.txns.Begin(e.TxnFirst)
		}
	}
}

// applyBatch updates the producer and transaction state with a batch that recovery rescans.
func (r *recovery) applyBatch(b *record.Batch) {
	change := r.producers.Enter(b)
	r.txns.Change(change)
	r.txns.Stable(change.Marker + 1) // The transaction's outcome is known.
	if change.Kind == producer.TxnAborted {
		r.aborted = append(r.aborted, stream.AbortedTxn{Producer: change.Producer, First: change.First, Last: change.Marker, Stable: r.txns.Open(change.Marker + 1)})
	}
}

// openAborted opens the transaction index of the most recently added segment, and keeps the entries below the offset at
// which rescanning starts. The index of a fully rescanned segment is rebuilt instead. next is the base offset of the
// following segment, or NoOffset.
func (r *recovery) openAborted(names []string, next record.Offset) error {
	s := r.log.last()
	name := formats.TxnIndexName(s.base)
	if s.base >= r.from || !hasName(names, name) {
		return nil
	}
	file, err := r.writer.fs.Open(r.log.folder + "/" + name)
	if err != nil {
		return err
	}
	s.txns.file, s.txns.limits = file, r.writer.options.Limits
	size, err := file.Size()
	if err != nil {
		return err
	}
	s.txns.count = int32(size / formats.TxnEntry)
	kept, err := s.txns.countBelow(s.base, r.from)
	var damage corrupt
	if err != nil && !errors.As(err, &damage) {
		return err
	}
	more := int64(kept)*formats.TxnEntry < size
	if closed := next != record.NoOffset && next <= r.from; err != nil || size%formats.TxnEntry != 0 || closed && more {
		return fmt.Errorf("%w: %s", errState, name)
	}
	r.staleAborted = more // until writeAborted, they are evidence of lost markers
	s.txns, err = loadTxnIndex(file, kept, s.txns.limits)
	return err
}

// verifyLastAborted checks that the last entry in the transaction index of the most recently added segment points to
// its abort marker. A crash may have torn that entry at a sector boundary.
func (r *recovery) verifyLastAborted(sc *batchscan.Scanner) error {
	s := r.log.last()
	if s.txns.count == 0 {
		return nil
	}
	list, err := s.txns.entries(int(s.txns.count)-1, 1)
	if err != nil {
		return err
	}
	_, b, err := s.index.holding(batchscan.New(sc.File, sc.Path, sc.End, batchscan.ReaderChunk), list[0].Last)
	ok, err := there(err)
	if err == nil && (!ok || b.LastOffset() != list[0].Last || b.ProducerID != list[0].Producer || !b.Control()) {
		err = fmt.Errorf("%w: %s", errState, formats.TxnIndexName(s.base))
	}
	return err
}

// writeAborted writes the aborted transactions found in segment i to its index. A rebuilt index replaces the old one
// atomically. If the old one were removed first, a crash would make the segment appear to have no aborted transactions.
func (r *recovery) writeAborted(i int, names []string) error {
	l, s, list := r.log, &r.log.segs[i], r.aborted
	r.aborted = nil
	fs, name := r.writer.fs, formats.TxnIndexName(s.base)
	path := l.folder + "/" + name
	if s.txns.file == nil && hasName(names, name) {
		if len(list) == 0 {
			l.names = true
			return fs.Remove(path)
		}
		aside := path + formats.TmpSuffix
		file, err := r.writer.createNew(aside)
		if err != nil {
			return err
		}
		s.txns.file, s.txns.limits = file, r.writer.options.Limits
		if err := errors.Join(r.writer.addAborted(l, s, list), file.SyncData(), fs.Rename(aside, path)); err != nil {
			return err
		}
		return fs.SyncDir(l.folder)
	}
	if err := r.writer.addAborted(l, s, list); err != nil {
		return err
	}
	if r.staleAborted {
		r.staleAborted = false
		if err := s.txns.trimFile(); err != nil {
			return err
		}
	}
	if len(list) == 0 || s.next > r.point {
		return nil
	}
	return errors.Join(s.txns.file.SyncData(), fs.SyncDir(l.folder))
}
