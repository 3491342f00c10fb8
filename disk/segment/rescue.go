package segment

import (
	"slices"
	"strings"

	"odradek/disk/segment/formats"
)

// rescueSegment removes a segment from its log, but keeps its batches, because they may be the last copy. The file
// stays until the operator deletes it or its topic.
func (d *dirFiles) rescueSegment(folder string, s *segment) error {
	if err := unlessMissing(s.file.SyncData()); err != nil {
		return err
	}
	err := d.fs.Rename(folder+"/"+formats.LogName(s.base), folder+"/"+formats.RescuedName(s.base, s.next))
	if unlessMissing(err) != nil {
		return err
	}
	return d.removeIndexes(folder, s)
}

// keepIfRescued removes a log but keeps its directory as a stray, if that has rescued segments.
func (w *fileWriter) keepIfRescued(l *logFiles) (kept bool, err error) {
	names, err := w.fs.List(l.folder)
	isRescued := func(name string) bool { return strings.HasSuffix(name, formats.RescuedSuffix) }
	if err != nil || !slices.ContainsFunc(names, isRescued) {
		return false, err
	}
	name, err := w.strayName(l.topic, l.id)
	if err == nil {
		err = w.strike(l)
	}
	if err == nil {
		err = w.rename(l, name)
	}
	if err != nil {
		return false, err
	}
	w.release(l)
	w.warn(Warning{Message: "rescued-files-kept", Path: name,
		Hint: "delete the directory if odradek tier verify reports no lost offsets"})
	return true, nil
}
