package segment

import (
	"slices"

	"odradek/core/record"
	"odradek/disk/segment/formats"
)

// A corrupt replica that cannot be repaired in place is emptied and copied again. The leader may turn out to be corrupt
// in another place, so the intact segments stay as *.superseded files. Each is removed by the first checkpoint at which
// the new copy has all of its offsets (design record 23).

// supersede removes an intact segment from its log, and keeps its batches until the log has them again.
func (w *fileWriter) supersede(l *logFiles, s *segment) error {
	name := formats.SupersededName(s.base, s.next)
	if err := w.fs.Rename(l.folder+"/"+formats.LogName(s.base), l.folder+"/"+name); err != nil {
		return err
	}
	if !slices.Contains(l.superseded, name) {
		l.superseded = append(l.superseded, name)
	}
	return w.removeIndexes(l.folder, s)
}

// dropSuperseded removes the files whose offsets are all below the durable end of the log. It does not sync, because a
// later checkpoint removes any that a power loss brings back.
func (w *fileWriter) dropSuperseded(l *logFiles, durable record.Offset) error {
	var left []string
	for _, name := range l.superseded {
		if next, _ := formats.ParseSuperseded(name); next > durable {
			left = append(left, name)
		} else if err := w.removeIfExist(l.folder + "/" + name); err != nil {
			return err
		}
	}
	l.superseded = left
	return nil
}

// supersededAmong returns those of the names that dropSuperseded has to remove some day.
func supersededAmong(names []string) (found []string) {
	for _, name := range names {
		if _, ok := formats.ParseSuperseded(name); ok {
			found = append(found, name)
		}
	}
	return found
}
