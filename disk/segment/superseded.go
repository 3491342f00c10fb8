package segment

import (
	"errors"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
)

// A corrupt replica that cannot be repaired in place is emptied and copied again. The leader may turn out to be corrupt
// in another place, so the segments stay as *.superseded files, or as *.log.damaged files if they are corrupt. Each is
// removed when the new copy has all of its offsets, or needs its space (design record 23).

// supersede removes a segment from its log, and keeps its batches until the log has them again.
func (w *fileWriter) supersede(l *logFiles, s *segment, isCorrupt bool) error {
	name := formats.Kept{Base: s.base, End: s.next, IsCorrupt: isCorrupt}.Name()
	err := w.fs.Rename(l.folder+"/"+formats.LogName(s.base), l.folder+"/"+name)
	if isCorrupt {
		err = unlessMissing(err)
	}
	if err != nil {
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
		if kept, _ := formats.ParseKept(name); kept.End > durable {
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
		if _, ok := formats.ParseKept(name); ok {
			found = append(found, name)
		}
	}
	return found
}

// releaseKept implements contract.Mend.Release.
func (u *Upkeep) releaseKept(v *View, plan *contract.Mend, out *contract.Mended) error {
	d := u.host.Dir(v.dir)
	names, err := d.fs.List(v.folder)
	if err != nil {
		return unlessMissing(err)
	}
	for _, name := range supersededAmong(names) { // sorted by offset
		if kept, _ := formats.ParseKept(name); kept.End > plan.Base && out.Released >= plan.Bytes {
			out.KeepsSegments = true
			continue
		}
		size, err := d.removeAndMeasure(v.folder + "/" + name)
		if unlessMissing(err) != nil { // A checkpoint may have removed it.
			return err
		}
		out.Released += size
	}
	return nil
}

func (d *dirFiles) removeAndMeasure(path string) (int64, error) {
	file, err := d.fs.Open(path)
	if err != nil {
		return 0, err
	}
	size, err := file.Size()
	if err = errors.Join(err, file.Close()); err != nil {
		return 0, err
	}
	return size, d.fs.Remove(path)
}
