package segment

import (
	"errors"
	"slices"
	"strings"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
)

// Recovery puts an empty file in the place of each segment that another process has removed. The log then keeps its
// start and the segment's transaction index, and recovery and repair handle the segment like any other that is too
// short.

// unknownSize is the Size in the label of a segment that has disappeared before its size was recorded.
const unknownSize = 1

// recoveringFile is the name of the marker of a graceful shutdown until recovery has ended. While it exists, no
// deletion of a segment has been interrupted, even if a start has.
const recoveringFile = "odradek-recovering"

// allowDeletions durably removes recoveringFile. Recovery must have recreated the missing segments of every log.
func (d *Dir) allowDeletions() error {
	if !d.deletionsFinished {
		return nil
	}
	d.deletionsFinished = false
	return errors.Join(d.removeIfExist(recoveringFile), d.fs.SyncDir(""))
}

// expectedSegments returns the labels among the names of a directory. If none of them names the first segment, the
// first offset index does so after a graceful shutdown, because every broker removes the index with its segment.
func (d *Dir) expectedSegments(folder Folder, names []string) (labels []formats.Label) {
	for _, name := range names {
		if label, ok := formats.ParseLabel(name); ok {
			labels = append(labels, label)
		}
	}
	namesFirst := slices.ContainsFunc(labels, func(l formats.Label) bool { return l.Size == formats.FirstSize })
	if namesFirst || !d.deletionsFinished || folder.topic == stream.MetadataName {
		return labels
	}
	for _, name := range names { // they are sorted
		if _, isLog := formats.ParseLog(name); isLog {
			break
		}
		digits, isIndex := strings.CutSuffix(name, formats.IndexSuffix)
		if base, ok := formats.ParseLog(digits + formats.LogSuffix); isIndex && ok {
			return append(labels, formats.Label{Base: base, Size: formats.FirstSize})
		}
	}
	return labels
}

// recreateMissingSegments recreates the segments that are known to be missing, and returns the new names.
func (d *Dir) recreateMissingSegments(folder Folder, names []string) ([]string, error) {
	names, err := d.closeMissingActiveSegment(folder, names)
	if err != nil {
		return nil, err
	}
	unlabelled, err := d.segmentsOfOrphanedAborts(folder, names)
	if err != nil {
		return nil, err
	}
	bases, recreated := segmentBases(names), false
	for _, label := range append(d.expectedSegments(folder, names), unlabelled...) {
		next, exists := slices.BinarySearch(bases, label.Base)
		isClosed := label.Size != formats.ActiveSize && next < len(bases)
		if exists || !isClosed || bases[next] <= folder.start {
			continue
		}
		if err := d.labelAsClosed(folder, names, label.Base); err != nil {
			return nil, err
		}
		if err := touchDurably(d.fs, folder.Name, formats.LogName(label.Base)); err != nil {
			return nil, err
		}
		bases, recreated = slices.Insert(bases, next, label.Base), true
	}
	if !recreated {
		return names, nil
	}
	return d.fs.List(folder.Name)
}

// closeMissingActiveSegment begins a segment at the checkpointed end of a log whose active segment is missing, and
// returns the new names. The missing segment then counts as closed.
func (d *Dir) closeMissingActiveSegment(folder Folder, names []string) ([]string, error) {
	bases, durableEnd := segmentBases(names), max(folder.point, folder.watermark)
	if len(bases) == 0 || folder.topic == stream.MetadataName || durableEnd <= folder.start {
		return names, nil
	}
	last, missing := bases[len(bases)-1], lastTracedSegment(names, durableEnd)
	if missing <= last || slices.Contains(names, nextName(missing)) {
		return names, nil
	}
	if leavesRoom, err := d.endsBy(folder, last, missing); !leavesRoom || err != nil {
		return names, err
	}
	if err := d.labelAsClosed(folder, names, missing); err != nil {
		return nil, err
	}
	if err := touchDurably(d.fs, folder.Name, formats.LogName(durableEnd)); err != nil {
		return nil, err
	}
	return d.fs.List(folder.Name)
}

// segmentsOfOrphanedAborts returns a label for each transaction index whose segment is missing between two others. A
// power loss may have taken the real label.
func (d *Dir) segmentsOfOrphanedAborts(folder Folder, names []string) (labels []formats.Label, _ error) {
	bases := segmentBases(names)
	for _, name := range names {
		base, isIndex := parseIndexName(name)
		next, exists := slices.BinarySearch(bases, base)
		isBetween := !exists && next > 0 && next < len(bases)
		if !isIndex || !isBetween || name != formats.TxnIndexName(base) {
			continue
		}
		if leavesRoom, err := d.endsBy(folder, bases[next-1], base); err != nil {
			return nil, err
		} else if leavesRoom {
			labels = append(labels, formats.Label{Base: base, Size: unknownSize})
		}
	}
	return labels, nil
}

// endsBy reports whether a segment ends at or before an offset. If it does not, files with that offset in their names
// are left from an interrupted truncation or compaction.
func (d *Dir) endsBy(folder Folder, base, offset record.Offset) (bool, error) {
	end, err := d.endOfLog(folder.Name+"/"+formats.LogName(base), base)
	return end <= offset, err
}

// lastTracedSegment returns the highest base offset below a limit that has an index or a label, or record.NoOffset.
func lastTracedSegment(names []string, limit record.Offset) record.Offset {
	last := record.NoOffset
	for _, name := range names {
		base, isTrace := parseIndexName(name)
		if label, ok := formats.ParseLabel(name); ok {
			base, isTrace = label.Base, true
		}
		if isTrace && base < limit {
			last = max(last, base)
		}
	}
	return last
}

// parseIndexName returns the base offset in the name of an offset, time or transaction index.
func parseIndexName(name string) (record.Offset, bool) {
	digits := digitsOf(name)
	switch name[len(digits):] {
	case formats.IndexSuffix, formats.TimeIndexSuffix, formats.TxnIndexSuffix:
		return formats.ParseLog(digits + formats.LogSuffix)
	}
	return 0, false
}

// labelAsClosed durably gives a missing segment a label that an empty file does not satisfy, unless it has a size.
func (d *Dir) labelAsClosed(folder Folder, names []string, base record.Offset) error {
	label, isLabelled := labelsOf(names)[base]
	if isLabelled && label.Size != formats.ActiveSize {
		return nil
	}
	old := label.Name()
	label.Base, label.Size = base, unknownSize
	if !isLabelled {
		return touchDurably(d.fs, folder.Name, label.Name())
	}
	if err := d.fs.Rename(folder.Name+"/"+old, folder.Name+"/"+label.Name()); err != nil {
		return err
	}
	return d.fs.SyncDir(folder.Name)
}
