package segment

import (
	"errors"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// Recovery cannot rebuild the producer state and the leader epochs for offsets below the first segment, so the
// functions in this file store them durably.

// writeStartState durably writes the producer state and leader epochs of a log that has no segments. state may be nil.
func (w *fileWriter) writeStartState(l *logFiles, state *contract.LogState) error {
	if state == nil {
		if l.epochs != nil { // the file is empty already
			return nil
		}
		return w.removeEpochs(l)
	}
	epochs, name := formats.EpochsBelow(state.Epochs, l.next), formats.SnapshotName(l.next)
	if err := w.replaceWith(l, formats.EpochsFile, formats.FormatEpochs(epochs), true); err != nil {
		return err
	}
	if err := w.replaceWith(l, name, formats.FormatSnapshot(state.Producers), true); err != nil {
		return err
	}
	l.epochs, l.snapshots, l.stateAt, l.stateEnd = epochs, []record.Offset{l.next}, l.next, l.next
	return w.fs.SyncDir(l.folder)
}

// removeEpochs durably removes a leader epoch file that does not describe the offsets below the next segment.
func (w *fileWriter) removeEpochs(l *logFiles) error {
	l.epochs = nil
	l.forgetUnsynced(func(name string) bool { return name == formats.EpochsFile })
	if err := w.fs.Remove(l.folder + "/" + formats.EpochsFile); errors.Is(err, vfs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return w.fs.SyncDir(l.folder)
}

// replaceEpochs replaces the leader epoch file. It syncs the new content first if the file describes offsets that exist
// only in tiered storage. For a log without tiered storage, the epochs begin at most one offset before the first
// segment.
func (w *fileWriter) replaceEpochs(l *logFiles, epochs []stream.EpochStart) error {
	tiered := false
	if len(epochs) > 0 && len(l.segs) > 0 {
		base := l.segs[0].base
		tiered = epochs[0].Start < max(base-1, min(base, 1))
	}
	if err := w.replaceWith(l, formats.EpochsFile, formats.FormatEpochs(epochs), tiered); err != nil {
		return err
	}
	l.epochs = epochs
	return nil
}

// syncEpochs makes the leader epoch file durable. An earlier process may have written it without a sync.
func (w *fileWriter) syncEpochs(l *logFiles) error {
	if len(l.epochs) == 0 {
		return nil
	}
	if err := syncPath(w.fs, l.folder+"/"+formats.EpochsFile); errors.Is(err, vfs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return w.fs.SyncDir(l.folder)
}

// completeEpochs adds the epochs below the first segment to those that recovery has read. It rewrites the leader epoch
// file if the file lacks epochs of closed segments, because those segments may be deleted before the next roll.
func (r *recovery) completeEpochs() error {
	l := r.log
	if len(l.segs) == 0 || l.id == stream.Metadata {
		return nil
	}
	if base := l.segs[0].base; r.from <= base {
		all := stream.NewEpochs(slices.Concat(formats.EpochsBelow(r.filed, base), r.epochs))
		r.epochs = all.Entries()
	}
	closed := formats.EpochsBelow(r.epochs, l.last().base)
	if len(closed) == 0 || slices.Equal(closed, formats.EpochsBelow(l.epochs, l.last().base)) {
		return nil
	}
	return r.writer.replaceEpochs(l, slices.Clone(r.epochs))
}
