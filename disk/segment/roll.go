package segment

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// endsSegment reports whether a roll at base ends a segment, including one that the gathered batches will begin.
func (l *logFiles) endsSegment(base record.Offset) bool {
	if s := l.last(); s != nil {
		return s.base != base
	}
	return len(l.pending) > 0
}

// rollTo ends the last segment and begins another one.
func (w *fileWriter) rollTo(l *logFiles, op *contract.DiskOp) error {
	if op.Base < l.next {
		return fmt.Errorf("%s: cannot roll a segment at offset %d, which is before the log end offset %d", l.folder,
			op.Base, l.next)
	}
	l.setLimits(op.Index)
	s := l.last()
	if s != nil && s.base == op.Base {
		return nil
	}
	if err := w.checkSegment(l); err != nil {
		return err
	}
	if s != nil {
		if _, err := vfs.Drain(s.file); err != nil { // compaction opens closed segments by their paths
			return err
		}
		if err := l.trim(); err != nil {
			return err
		}
		l.unsealed = w.sealsLater(l, op.Base)
		if l.unsealed {
			w.need(needsRound)
		} else if err := w.seal(l); err != nil {
			return err
		}
		if err := w.closeIndex(l, s); err != nil {
			return err
		}
		l.indexUnsynced(s)
		if err := w.setLabel(l, s, s.closedLabel(op.Base)); err != nil {
			return err
		}
		if err := w.setFirstLabel(l, l.segs[0].base); err != nil {
			return err
		}
	}
	l.next = op.Base
	if err := w.writeState(l, op.Base, op.State); err != nil {
		return err
	}
	return w.beginSegment(l, op.Base)
}

// beginSegment makes the file that appends go to from now on. Its name becomes durable with the next round.
func (w *fileWriter) beginSegment(l *logFiles, base record.Offset) error {
	name := formats.LogName(base)
	if l.unsealed {
		name = formats.NextName(base)
	}
	file, err := w.fs.Create(l.folder + "/" + name)
	if err != nil {
		return err
	}
	w.addSegment(l, base, file)
	return w.createIndexFiles(l.folder, base)
}

// addSegment makes a new, empty file the last segment of l.
func (w *fileWriter) addSegment(l *logFiles, base record.Offset, file vfs.File) {
	l.names = true
	l.segs = append(l.segs, newSegment(base, file))
	s := l.last()
	s.index.files, s.limit = &indexFiles{grows: true}, w.limitsOf(l)
	w.changes.opened = append(w.changes.opened, FileChange{Stream: l.id, Base: base, File: s.file})
}

// seal makes everything written so far durable, before a further segment begins.
//
// Invariant: a segment's file exists only if everything before it is durable (but for one that has not got its name yet, see unsealed.go). So an interrupted write can
// only be met in the last segment; a flaw in any other, or a gap between two, is damage, and recovery never cuts there.
func (w *fileWriter) seal(l *logFiles) error {
	for _, file := range l.dirty {
		if err := file.SyncData(); err != nil {
			return err
		}
	}
	if l.names {
		if err := w.fs.SyncDir(l.folder); err != nil {
			return err
		}
	}
	clear(l.dirty)
	l.dirty, l.names = l.dirty[:0], false
	w.changes.sealed = true
	w.covered(l)
	return nil
}
