package segment

import (
	"errors"
	"io"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// reopened tells what recovery would find of a log that has just been cut: its segments, and from the newest good snapshot on the epochs and producers of what is
// left. Everything it reads was checked before or written by this process: batches are known by their headers.
func (w *fileWriter) reopened(l *logFiles) (*contract.Opened, error) {
	r := w.newReplay(l)
	l.lostMarkers = slices.DeleteFunc(l.lostMarkers, func(m lostMarker) bool {
		return m.offset >= l.next || len(l.segs) == 0 || m.offset < l.segs[0].base
	})
	if err := r.stateBefore(); err != nil {
		return nil, err
	}
	for i := range l.segs {
		if s := &l.segs[i]; s.next > r.from {
			if err := r.headers(s); err != nil {
				return nil, err
			}
		}
	}
	r.applyLostMarkers(l.next)
	var err error
	if r.first, err = l.firstTimestamp(); err != nil {
		return nil, err
	}
	r.point = l.next
	return r.opened(), nil
}

func (w *fileWriter) newReplay(l *logFiles) *recovery {
	return &recovery{writer: w, log: l, epoch: record.NoEpoch, producers: formats.ProducerWindows{}}
}

// stateBefore takes up the newest good snapshot that is left and that the file of epochs goes with, and the epochs before it.
func (r *recovery) stateBefore() error {
	l := r.log
	if len(l.segs) == 0 {
		r.from = l.next
		return nil
	}
	r.from = l.segs[0].base
	for _, at := range slices.Backward(l.snapshots) {
		// The snapshot at the first segment has the producers of the deleted ones, and needs no earlier epochs.
		// Recovery may have written a later snapshot without a file of epochs.
		if at < r.from || at > r.from && (at > l.next || at > l.stateEnd || l.epochs == nil) {
			continue
		}
		text, err := readSmall(r.writer.fs, l.folder+"/"+formats.SnapshotName(at), false)
		if err != nil && !errors.Is(err, vfs.ErrNotExist) {
			return err
		}
		entries, bad := formats.ParseSnapshot(text)
		if err != nil || bad != nil {
			continue
		}
		r.restoreProducers(entries)
		r.from = at
		break
	}
	for _, e := range l.epochs {
		if e.Start < r.from {
			r.epochs, r.epoch = append(r.epochs, e), e.Epoch
		}
	}
	return nil
}

// headers walks the batches of a segment. Where one cannot be read, as behind damage that recovery found, it goes on where the log does.
func (r *recovery) headers(s *segment) error {
	path := r.log.path(s.base)
	sc := batchscan.New(s.file, path, int64(s.size), batchscan.ReaderChunk)
	pos, err := s.seek(sc, r.from)
	if err != nil {
		return err
	}
	for pos < int64(s.size) {
		b, err := sc.Header(pos)
		i := slices.IndexFunc(s.leaps, func(x leap) bool { return int64(x.pos) > pos })
		var f batchscan.Flaw
		if i >= 0 && (pos >= int64(s.leaps[i].from) || errors.As(err, &f)) { // A lost batch may even have a valid CRC.
			pos = int64(s.leaps[i].pos)
			continue
		}
		if err != nil && err != io.EOF {
			return locate(path, pos, err)
		}
		if err := sc.ReadMarker(pos, &b); err != nil {
			return err
		}
		r.applyLostMarkers(b.BaseOffset)
		r.note(&b)
		pos += int64(b.Size)
	}
	return nil
}

// empty drops all batches, durably. The log begins at base from here on: an empty segment says so. It goes from the last segment backwards, so that what a crash
// leaves is a beginning of what was. The files of segments that are damaged, at the offsets aside, are kept for who wants to know what happened.
func (w *fileWriter) empty(l *logFiles, op *contract.DiskOp) error {
	base, aside, state := op.Base, op.Aside, op.State
	if err := w.dropStateAbove(l, record.NoOffset); err != nil {
		return err
	}
	if err := w.setFirstLabel(l, record.NoOffset); err != nil { // The first removal below syncs this.
		return err
	}
	for i := len(l.segs) - 1; i >= 0; i-- {
		s := &l.segs[i]
		within := func(r contract.OffsetRange) bool { return !r.Gap && r.From < s.next && r.To > s.base }
		drop := w.removeSegment
		if slices.ContainsFunc(op.Rescue, within) { // takes precedence, because the new copy deletes other kept files
			drop = w.rescueSegment
		} else if len(aside) > 0 && s.size > 0 {
			drop = func(_ string, s *segment) error { return w.supersede(l, s, slices.ContainsFunc(aside, within)) }
		}
		if err := drop(l.folder, s); err != nil {
			return err
		}
		if err := w.fs.SyncDir(l.folder); err != nil {
			return err
		}
		w.retire(l, s)
	}
	l.segs, l.next = nil, base
	if err := w.writeStartState(l, state); err != nil {
		return err
	}
	if err := w.beginSegment(l, base); err != nil {
		return err
	}
	l.dirty, l.names = l.dirty[:0], false
	w.covered(l)
	return w.fs.SyncDir(l.folder)
}

// truncated carries a Truncate out and tells what the log is now.
func (w *fileWriter) truncated(l *logFiles, op *contract.DiskOp) (contract.Event, error) {
	var err error
	if op.CopyBytes > 0 {
		if err := w.copyTruncated(l, op.CopyFrom, op.CopyBytes); err != nil {
			return contract.Event{}, err
		}
	}
	if op.All {
		err = w.empty(l, op)
	} else {
		var lost []contract.OffsetRange
		if lost, err = w.damagedBelow(l, op.To); len(lost) > 0 {
			l.gen = op.Generation
			o := &contract.Opened{Dir: w.id, Exists: true, Topic: l.topic, LogStart: l.segs[0].base, LogEnd: l.next,
				Lost: lost}
			return contract.Event{Kind: contract.EvTruncated, Stream: l.id, Generation: l.gen, Opened: o}, nil
		}
		if err == nil {
			err = w.truncate(l, op.To)
		}
	}
	if err != nil {
		return contract.Event{}, err
	}
	l.gen = op.Generation
	o, err := w.reopened(l)
	return contract.Event{Kind: contract.EvTruncated, Stream: l.id, Generation: l.gen, Opened: o}, err
}

// cutEpochs leaves of the file of epochs what begins below to, durably: recovery needs it to trust in the snapshots that stay.
func (w *fileWriter) cutEpochs(l *logFiles, to record.Offset) error {
	l.stateEnd = min(l.stateEnd, to)
	kept := stream.NewEpochs(l.epochs)
	kept.TruncateTo(to)
	if entries := kept.Entries(); len(entries) < len(l.epochs) {
		if err := w.replaceEpochs(l, entries); err != nil {
			return err
		}
		if err := syncDerived(w.fs, l.folder+"/"+formats.EpochsFile); err != nil {
			return err
		}
		l.forgetUnsynced(func(name string) bool { return name == formats.EpochsFile })
	}
	return nil
}
