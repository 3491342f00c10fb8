package segment

import (
	"errors"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// writeState puts down what lies below offset at, unsynced: the next checkpoint syncs it. A crash leaves files that are whole or that recovery sees through:
// the snapshot has a CRC and the epochs their number.
func (w *fileWriter) writeState(l *logFiles, at record.Offset, s *contract.LogState) error {
	if l.stateAt = at; s == nil {
		return nil
	}
	if err := w.writeEpochs(l, s.Epochs, at); err != nil {
		return err
	}
	l.stateEnd = max(l.stateEnd, at)
	if slices.Contains(l.snapshots, at) {
		return nil
	}
	if err := w.replace(l, formats.SnapshotName(at), formats.FormatSnapshot(s.Producers)); err != nil {
		return err
	}
	l.snapshots = append(l.snapshots, at)
	return nil
}

// replace makes a small file of a log anew, in place of one of that name, unsynced.
func (w *fileWriter) replace(l *logFiles, name string, text []byte) error {
	return w.replaceWith(l, name, text, false)
}

// replaceWith is replace. With sync, a crash leaves the old or the new content, and never a part of it.
func (w *fileWriter) replaceWith(l *logFiles, name string, text []byte, sync bool) error {
	if err := w.replaceFile(l.folder+"/"+name, text, sync); err != nil {
		return err
	}
	l.names = true
	if !slices.Contains(l.unsynced, name) {
		l.unsynced = append(l.unsynced, name)
	}
	return nil
}

// replaceFile writes a temporary file, optionally syncs it, and renames it to path. It does not sync the directory.
func (d *dirFiles) replaceFile(path string, text []byte, sync bool) error {
	return retryIfRemoved(func() error { return d.writeAndRename(path, text, sync) })
}

func (d *dirFiles) writeAndRename(path string, text []byte, sync bool) error {
	file, err := d.createNew(path + formats.TmpSuffix)
	if err != nil {
		return err
	}
	if len(text) > 0 {
		err = writeWhole(file, text, 0)
	}
	if err == nil && sync {
		err = file.SyncData()
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	return d.fs.Rename(path+formats.TmpSuffix, path)
}

// checkpoint puts down what recovery would otherwise read again, for the next round to sync. With end, nothing is appended any more.
func (w *fileWriter) checkpoint(l *logFiles, op *contract.DiskOp) error {
	if err := w.checkSegment(l); err != nil {
		return err
	}
	l.gen = op.Generation
	l.checkpoint, l.closed = true, op.Close
	w.need(needsDurability)
	if s := l.last(); s != nil {
		if op.Close {
			if err := errors.Join(w.closeIndex(l, s), l.trim()); err != nil {
				return err
			}
		} else if err := w.writeIndex(l.folder, s); err != nil {
			return err
		}
		l.indexUnsynced(s)
		if err := w.setLabel(l, s, s.labelAs(formats.LabelActive)); err != nil {
			return err
		}
	}
	return w.writeState(l, l.next, op.State)
}

// indexUnsynced notes that the next checkpoint must sync a segment's index files.
func (l *logFiles) indexUnsynced(s *segment) {
	for _, name := range s.indexNames() {
		if !slices.Contains(l.unsynced, name) {
			l.unsynced = append(l.unsynced, name)
		}
	}
}

// forgetUnsynced drops names of files that are gone.
func (l *logFiles) forgetUnsynced(gone func(name string) bool) {
	l.unsynced = slices.DeleteFunc(l.unsynced, gone)
}

// dropSnapshots removes the snapshots that are gone for good.
func (w *fileWriter) dropSnapshots(l *logFiles, gone func(record.Offset) bool) error {
	for _, at := range l.snapshots {
		if !gone(at) {
			continue
		}
		if err := w.fs.Remove(l.folder + "/" + formats.SnapshotName(at)); err != nil &&
			!errors.Is(err, vfs.ErrNotExist) {
			return err
		}
	}
	l.forgetSnapshots(gone)
	return nil
}

func (l *logFiles) forgetSnapshots(gone func(record.Offset) bool) {
	var kept []record.Offset
	for _, at := range l.snapshots {
		if gone(at) {
			l.forgetUnsynced(func(name string) bool { return name == formats.SnapshotName(at) })
		} else {
			kept = append(kept, at)
		}
	}
	l.snapshots = kept
}

// checkpointed removes the snapshots that the durable one at upTo replaces, except those at the base of a segment. An
// open log also keeps the previous one. Without it, a truncation to just below upTo, or a crash before the new recovery
// point is stored, would read the active segment from its start.
func (w *fileWriter) checkpointed(l *logFiles, upTo record.Offset) error {
	i := slices.Index(l.snapshots, upTo)
	if i <= 0 {
		return nil
	}
	if !l.closed {
		upTo = min(upTo, l.snapshots[i-1])
	}
	return w.dropSnapshots(l, func(at record.Offset) bool { return at < upTo && l.segmentAt(at) == nil })
}
