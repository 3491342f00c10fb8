package segment

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/stream"
)

// Consecutive appends to a log are gathered, and then stored with one vectored write:
//
//	gather … gather → beginAppend → writeGathered, or a copy to the tail → endAppend → forgetPending
//
// Only the Dir uses tails, because they depend on the journal.

// gather adds an append to those that the next write stores.
func (l *logFiles) gather(op *contract.DiskOp, o *Options) error {
	b := op.Batch
	next := l.next
	if n := len(l.pending); n > 0 {
		next = l.pending[n-1].NextOffset()
	}
	if b.BaseOffset < next {
		return fmt.Errorf("%s: cannot append at offset %d, which is before the log end offset %d", l.folder,
			b.BaseOffset, next)
	}
	if int(b.Size) != len(b.Data) || b.Size < b.MinSize() {
		return fmt.Errorf("%s: the batch at offset %d has %d bytes, but its header specifies %d", l.folder,
			b.BaseOffset, len(b.Data), b.Size)
	}
	if l.missing {
		return fmt.Errorf("%s: cannot append at offset %d: the partition directory is missing", l.folder, b.BaseOffset)
	}
	l.setLimits(op.Index)
	first := len(l.pending) == 0
	if op.Deferrable && o.Tails != nil {
		l.marker = max(l.marker, markerMissing)
	}
	l.silent = (first || l.silent) && op.Silent && o.Tails != nil
	b.Stamp()
	l.bufs = append(l.bufs, b.Data)
	b.Data = nil
	l.pending, l.gathered = append(l.pending, b), l.gathered+int64(b.Size)
	if op.Aborted != nil {
		l.aborted = append(l.aborted, *op.Aborted)
	}
	l.gen = op.Generation
	l.synced = l.synced || op.Sync
	return nil
}

func (w *fileWriter) gather(l *logFiles, op *contract.DiskOp) error {
	if op.Sync {
		w.need(needsDurability)
	}
	return l.gather(op, &w.options)
}

// flush writes the gathered batches of a log to its active segment.
func (w *fileWriter) flush(l *logFiles) error {
	if len(l.pending) == 0 {
		return nil
	}
	err := w.beginAppend(l)
	if err == nil {
		err = l.writeGathered()
	}
	if err == nil {
		err = w.endAppend(l)
	}
	l.forgetPending()
	return err
}

// beginAppend makes sure that the log has an active segment whose indexes can grow.
func (w *fileWriter) beginAppend(l *logFiles) error {
	if l.last() == nil {
		if err := w.beginSegment(l, l.pending[0].BaseOffset); err != nil {
			return err
		}
	}
	s := l.last()
	if !s.index.grows() {
		if err := w.growIndex(l, s); err != nil {
			return err
		}
	}
	l.markDirty(s.file) // before the write: a failed one may have written too
	return nil
}

// writeGathered writes the gathered batches to the file of the active segment, past its tail.
func (l *logFiles) writeGathered() error {
	s := l.last()
	s.directEnd = int64(s.size) + l.gathered
	return l.writeBuffered(s, l.gathered)
}

// endAppend adds the gathered batches, which are stored by now, to the indexes and moves the log end behind them.
func (w *fileWriter) endAppend(l *logFiles) error {
	s := l.last()
	if err := w.claimIndex(l.folder, s, len(l.pending), s.size+stream.Pos(l.gathered)); err != nil {
		return err
	}
	for i := range l.pending {
		s.take(&l.pending[i], s.limit)
	}
	if err := w.addAborted(l, s, l.aborted); err != nil {
		return err
	}
	l.next, l.wrote = s.next, l.wrote || !l.silent
	l.beside += l.gathered
	w.changes.beside += l.gathered
	w.changes.appended = true
	return nil
}

// reportWritten appends the Written that is due, if any, and drops the batches that a failure has left gathered.
func (l *logFiles) reportWritten(events []contract.Event) []contract.Event {
	if l.wrote {
		events = append(events, contract.Event{Kind: contract.EvWritten, Stream: l.id, Generation: l.gen, UpTo: l.next})
	}
	l.wrote = false
	l.forgetPending()
	return events
}

func (l *logFiles) forgetPending() {
	l.gathered = 0
	clear(l.bufs) // the frames are not ours any more
	l.bufs, l.pending, l.aborted, l.synced = l.bufs[:0], l.pending[:0], l.aborted[:0], false
}
