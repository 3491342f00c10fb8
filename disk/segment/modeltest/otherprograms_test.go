package modeltest

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/inventory"
)

// This file has what other programs do to the files of a log: cleanup jobs, and copies over an earlier copy.

// savedFile is a file in an earlier copy of a partition directory.
type savedFile struct {
	base record.Offset // of the segment that it belongs to
	name string
	data []byte
}

func (w *world) folderOf(l *log) string { return w.root(l.dir) + formats.FolderName(l.topic, 0) }

// segmentOf returns the base offset of the segment that a log file, an index or a label belongs to.
func segmentOf(name string) (record.Offset, bool) {
	if label, ok := formats.ParseLabel(name); ok {
		return label.Base, label.Kind != formats.LabelFirst
	}
	if base, ok := formats.ParseLog(name); ok {
		return base, true
	}
	return inventory.IndexBase(name)
}

// saveFiles copies the files of all segments of a log.
func (w *world) saveFiles(l *log) {
	names, _ := w.disk.Names(w.folderOf(l))
	l.earlier = nil
	for _, name := range names {
		if base, ok := segmentOf(name); ok {
			data, _ := w.disk.Peek(w.folderOf(l) + "/" + name)
			l.earlier = append(l.earlier, savedFile{base, name, bytes.Clone(data)})
		}
	}
}

// compactBetweenCopies stops the node after a compaction that has changed a segment.
func (w *world) compactBetweenCopies(l *log) {
	if w.damage.applied || !l.compacted {
		return
	}
	w.sync(l)
	w.settle()
	w.compact(l)
	w.settle()
	names, _ := w.disk.Names(w.folderOf(l))
	if _, ok := w.pickCompacted(l, names); ok {
		w.damage.mixes = l
		pick(w.rng, w.crash, w.shutDown)(nil)
	}
}

// mixInEarlierFiles puts back the files from which compaction has made a segment. It either adds those that no longer
// exist, or also replaces the others, or replaces only the segment.
func (w *world) mixInEarlierFiles(l *log) {
	folder := w.folderOf(l)
	names, _ := w.disk.Names(folder)
	label, ok := w.pickCompacted(l, names)
	if !ok || l.phase != open {
		return
	}
	defer w.withoutFaults()()
	replaces, onlyOne := w.oneIn(2), w.oneIn(2)
	w.Logf("damage: earlier files for %s; replaces: %t; only one: %t", label.Name(), replaces, onlyOne)
	for _, f := range l.earlier {
		exists, isWithin := slices.Contains(names, f.name), f.base >= label.Base && f.base < label.Next
		if isWithin && (replaces || !exists) && !(replaces && onlyOne && f.name != formats.LogName(label.Base)) {
			w.putBack(folder+"/"+f.name, f.data)
		}
	}
	w.must(w.disk.Mount().SyncAll())
	w.damage.applied = true
	if replaces {
		l.expectOlderFiles(label.Base, label.Next)
	}
}

// pickCompacted returns the label of a segment that compaction has changed since the log's files were saved.
func (w *world) pickCompacted(l *log, names []string) (formats.Label, bool) {
	var labels []formats.Label
	for _, name := range names {
		label, ok := formats.ParseLabel(name)
		isSaved := func(f savedFile) bool { return f.name == name }
		// A shorter file looks like a cut, and one of the same size like the current one (limit 11).
		wasLonger := func(f savedFile) bool {
			return f.name == formats.LogName(label.Base) && int64(len(f.data)) > label.Size
		}
		isClosed := slices.Contains(names, formats.LogName(label.Base)) &&
			slices.Contains(names, formats.LogName(label.Next))
		if ok && label.Passes > 0 && isClosed && !slices.ContainsFunc(l.earlier, isSaved) &&
			slices.ContainsFunc(l.earlier, wasLonger) {
			labels = append(labels, label)
		}
	}
	isSwapping := slices.ContainsFunc(names, func(name string) bool { return path.Ext(name) == formats.SwapSuffix })
	if len(labels) == 0 || isSwapping {
		return formats.Label{}, false
	}
	return pick(w.rng, labels...), true
}

func (w *world) putBack(path string, data []byte) {
	fs := w.disk.Mount()
	_ = fs.Remove(path) // It need not exist.
	file, err := fs.Create(path)
	w.must(err)
	_, err = file.WriteAt([][]byte{data}, 0)
	w.must(err)
	w.must(file.Close())
}

// expectOlderFiles allows a range to be reported as lost, or to have the records that compaction has removed.
func (l *log) expectOlderFiles(from, to record.Offset) {
	l.harm.add(l, from, to)
	for _, b := range l.within(from, to) {
		for i := range b.entries {
			b.entries[i].mustGo = false
		}
	}
}

// removeSegmentFiles removes a segment as a cleanup by age does.
func (w *world) removeSegmentFiles(file string) {
	base, _ := formats.ParseLog(path.Base(file))
	names, _ := w.disk.Names(path.Dir(file))
	for _, name := range names {
		if other, ok := segmentOf(name); ok && other == base {
			w.must(w.disk.Mount().Remove(path.Dir(file) + "/" + name))
		}
	}
}

// removeWhileRunning removes a derived file or the active segment, which must cause no error and no loss.
func (w *world) removeWhileRunning(l *log) {
	if w.settle(); w.p.faulted || w.damage.applied || l.phase != open {
		return
	}
	defer w.withoutFaults()()
	if segments := l.core.Segments(); len(segments) > 0 && w.oneIn(3) {
		file := w.folderOf(l) + "/" + formats.LogName(segments[len(segments)-1].Base)
		w.Logf("another process removes %s", file)
		w.must(w.disk.Unlink(file))
		w.tick(nil)
		return
	}
	suffix := pick(w.rng, formats.IndexSuffix, formats.TimeIndexSuffix, formats.SnapshotSuffix, formats.EpochsFile)
	for _, x := range w.files() {
		if x.effect = remove; path.Dir(x.path) == w.folderOf(l) && strings.HasSuffix(x.path, suffix) {
			w.inflict(x)
		}
	}
}
