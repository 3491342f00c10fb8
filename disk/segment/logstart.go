package segment

import (
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/disk/segment/formats"
)

// startAt takes away all that was found: it ends below the log start that was promised, because a relaxed topic lost its tail. The log goes on at start, as
// Kafka's does: an offset below it was deleted, and is never given to another record.
func (r *recovery) startAt(start record.Offset) error {
	l := r.log
	if len(l.segs) > 0 {
		if err := r.writer.removeEpochs(l); err != nil {
			return err
		}
	}
	for n := len(l.segs); n > 0; n-- {
		s := &l.segs[n-1]
		r.cut += int64(s.size)
		if err := s.index.drop(); err != nil {
			return err
		}
		s.file.Close()
		_ = s.txns.drop()
		if err := r.writer.removeSegment(l.folder, s); err != nil {
			return err
		}
		if err := r.writer.fs.SyncDir(l.folder); err != nil {
			return err
		}
		l.segs = l.segs[:n-1]
	}
	l.next = start
	clear(l.dirty)
	l.dirty = l.dirty[:0]
	r.kept, r.epochs, r.producers, r.txns = nil, nil, formats.ProducerWindows{}, producer.Transactions{}
	return nil
}
