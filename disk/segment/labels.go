package segment

import (
	"errors"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// A log records each closed segment, and each transaction index, in a formats.Label. Recovery can then tell a file that
// is missing, short or altered from one that the log has deleted (design record 115).
//
// Invariants:
//   - The Size of a label counts only if a later segment exists. The segment was then durable in full, so a label needs
//     no sync of its own.
//   - A label is durably removed before its segment, unless that is the last one or a swap is replacing it.
//   - A segment is removed only after the label that names it as the next one, unless it is the last segment.
//   - The label that names the first segment is renamed or removed, durably, before that segment is removed.
//   - A segment without a label is taken as it is. The metadata log has no labels, because it must be complete from a
//     snapshot on anyway.

// labelAs returns a label of a segment with its current transaction index.
func (s *segment) labelAs(kind formats.LabelKind) formats.Label {
	return formats.Label{Kind: kind, Base: s.base, Aborted: s.txns.count, Sum: s.txns.sum}
}

// closedLabel returns the label of a closed segment whose successor begins at next.
func (s *segment) closedLabel(next record.Offset) formats.Label {
	label := s.labelAs(formats.LabelClosed)
	label.Size, label.Next, label.Compactions = int64(s.size), next, s.compactions
	return label
}

// labelName returns the name of a label's file, or "" if the label says nothing.
func labelName(id stream.ID, label formats.Label) string {
	if id == stream.Metadata || label.Kind == formats.LabelActive && label.Aborted == 0 {
		return ""
	}
	return label.Name()
}

// setLabel replaces the label of a segment.
func (w *fileWriter) setLabel(l *logFiles, s *segment, label formats.Label) (err error) {
	name := labelName(l.id, label)
	if name == s.label {
		return nil
	}
	l.names = true
	s.label, err = w.replaceLabel(l.folder, s.label, name)
	return err
}

// setFirstLabel records the base of the first segment. record.NoOffset removes that record. Without it, first segments
// that disappear together with their labels would look like retention.
func (w *fileWriter) setFirstLabel(l *logFiles, base record.Offset) (err error) {
	name := ""
	if base != record.NoOffset {
		name = labelName(l.id, formats.Label{Kind: formats.LabelFirst, Base: base})
	}
	if name == l.firstLabel {
		return nil
	}
	l.names = true
	l.firstLabel, err = w.replaceLabel(l.folder, l.firstLabel, name)
	return err
}

// firstClosed returns the base of the first segment if that is closed, and otherwise record.NoOffset.
func firstClosed(segs []segment) record.Offset {
	if len(segs) < 2 {
		return record.NoOffset
	}
	return segs[0].base
}

// replaceLabel renames, creates or removes a label's file, without a sync. An empty name stands for no file. It returns
// the name that the file has now: on a full disk, the segment does without a label.
func (d *dirFiles) replaceLabel(folder, old, name string) (string, error) {
	if name == "" {
		return "", d.removeLabel(folder, old)
	}
	err := vfs.ErrNotExist // also if a cleanup job has removed the old file
	if old != "" {
		err = d.fs.Rename(folder+"/"+old, folder+"/"+name)
	}
	if errors.Is(err, vfs.ErrNotExist) {
		err = touch(d.fs, folder+"/"+name)
	}
	if errors.Is(err, vfs.ErrNoSpace) {
		return "", d.removeLabel(folder, old)
	}
	return name, err
}

// removeLabel removes a label's file, if there is one. It does not sync.
func (d *dirFiles) removeLabel(folder, name string) error {
	if name == "" {
		return nil
	}
	return d.removeIfExist(folder + "/" + name)
}

// labelAll gives each segment of a log that has moved its label.
func (w *fileWriter) labelAll(l *logFiles) error {
	for i := range l.segs {
		s := &l.segs[i]
		label := s.labelAs(formats.LabelActive)
		if s != l.last() {
			label = s.closedLabel(l.segs[i+1].base)
		}
		if err := w.setLabel(l, s, label); err != nil {
			return err
		}
	}
	return w.setFirstLabel(l, firstClosed(l.segs))
}
