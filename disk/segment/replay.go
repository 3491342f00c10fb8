package segment

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// journalEntry is an entry read from the journal at startup.
type journalEntry struct {
	seq    uint64
	id     stream.ID
	folder string
	base   record.Offset
	pos    int64
	bytes  []byte
	void   bool
	// doubtful is set if a later record is corrupt. That record may have voided the entry.
	doubtful bool
}

// Replay writes the journal's data back into the logs, removes the journal, and returns the number of bytes written.
// Call Replay before reading anything else in the log directory. Repeated calls are safe.
//
// others are the node's log directories, to which partitions may have been moved in the meantime.
func (d *Dir) Replay(others []*Dir) (bytes int64, err error) {
	names, err := d.fs.List("")
	d.clearErrors(names)
	if err != nil {
		return 0, err
	}
	if bytes, err = d.replayJournal(names, others); err != nil {
		return bytes, err
	}
	restored, err := d.restoreSaved(names, others) // It needs the markers.
	for _, name := range names {
		if IsMarker(name) && err == nil {
			err = d.endRun(name, others)
		}
	}
	return bytes + restored, err
}

// replayJournal is Replay without the markers. names lists the log directory.
func (d *Dir) replayJournal(names []string, others []*Dir) (bytes int64, err error) {
	marked, guarded := slices.Contains(names, journalLink), slices.Contains(names, JournalGuard)
	if !marked && !slices.Contains(names, journalFolder) {
		if guarded {
			err = d.removeGuards()
		}
		return 0, err
	}
	text, err := readSmall(d.fs, formats.StreamsFile, false)
	if err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return 0, err
	}
	logs := newJournalTargets(d, others)
	if logs.guarded = guarded || hasGuardedVersion(text); logs.guarded {
		logs.runs = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !IsMarker(name) })
	}
	if logs.listed, _, _, err = formats.ParseStreamMap(text); errors.Is(err, formats.ErrNewerFormat) {
		return 0, err // A corrupt list fails the startup later.
	}
	entries, err := d.readJournalAt(journalFile, logs.guarded)
	if errors.Is(err, vfs.ErrNotExist) {
		if err = nil; marked {
			entries, err = d.orphanedEntries(names, logs)
		}
	}
	if err == nil {
		bytes, err = logs.apply(entries)
	}
	if err == nil {
		err = logs.saveAbsent(entries, names)
	}
	if err != nil {
		return bytes, err
	}
	return bytes, d.removeJournal(marked || slices.Contains(names, journalSentinel), logs.guarded)
}

func (e *journalEntry) path() string { return e.folder + "/" + formats.LogName(e.base) }

// journalTargets finds the segment files that the entries of a journal belong to.
type journalTargets struct {
	dir     *Dir
	others  []*Dir
	listed  map[stream.ID]string
	files   map[target]vfs.File // nil if the file no longer exists
	open    []vfs.File
	guarded bool // the journal was written with write-behind

	moved  map[vfs.File]bool // the files in other log directories; true if their entries are outdated
	absent []string          // see noteAbsent
	runs   []string          // the markers of the directories that the entries belong to
	// restored has the log directory of each partition that has received saved records. It is nil for a journal.
	restored map[string]*Dir

	unsynced   []vfs.File // in the order in which they were opened or written
	isUnsynced map[vfs.File]bool
}

func newJournalTargets(d *Dir, others []*Dir) *journalTargets {
	return &journalTargets{dir: d, others: others, files: map[target]vfs.File{}, moved: map[vfs.File]bool{},
		isUnsynced: map[vfs.File]bool{}}
}

type target struct {
	id   stream.ID // a recreated topic has the same paths as the deleted one
	path string
}

// each visits entries, each with its open file. first is true if this entry has opened the file.
func (t *journalTargets) each(
	entries []journalEntry, visit func(e *journalEntry, file vfs.File, first bool) error,
) error {
	files := t.files
	for _, e := range entries {
		file, known := files[target{e.id, e.path()}]
		if !known {
			var err error
			if file, err = t.find(&e); err != nil {
				return err
			}
			files[target{e.id, e.path()}] = file
		}
		if file == nil {
			continue
		}
		if err := visit(&e, file, !known); err != nil {
			return err
		}
	}
	return nil
}

// find opens an entry's file in whichever log directory has it. It returns nil if none does.
func (t *journalTargets) find(e *journalEntry) (vfs.File, error) {
	topic, is := t.listed[e.id]
	rolled := false
	for _, in := range append([]*Dir{t.dir}, t.others...) {
		if e.base == noEntries && t.restored != nil && in.hasTopic(e) { // The partition may never have had a marker.
			t.restored[e.folder] = in
		}
		names, has, err := t.listFolder(in, e.folder)
		if err != nil {
			return nil, err
		} else if !has {
			continue
		}
		if other, err := t.holdsOtherTopic(in, e, names); err != nil {
			return nil, err
		} else if other {
			continue
		}
		rolled = rolled || hasSegmentAfter(names, e.base)
		file, err := in.openJournaled(e, e.path(), in == t.dir && is &&
			formats.FolderName(topic, e.id.Partition) == e.folder)
		if file != nil {
			t.open = append(t.open, file)
		}
		if file != nil && (in != t.dir || t.restored != nil) {
			t.moved[file] = false
		}
		if file != nil && t.restored != nil {
			t.restored[e.folder] = in
		}
		if file != nil || err != nil {
			return file, err
		}
	}
	t.noteAbsent(e, rolled)
	return nil, nil
}

func (t *journalTargets) close() {
	for _, file := range t.open {
		_ = file.Close() // The file was synced or only read, or an error is already being returned.
	}
	t.open = nil
	clear(t.files)
}

// replayRun is a sequence of adjacent entries of one file, which are written together.
type replayRun struct {
	file     vfs.File
	path     string
	bufs     [][]byte
	pos, end int64
}

// apply writes the valid entries to their segment files and syncs those files.
func (t *journalTargets) apply(c journalContents) (bytes int64, err error) {
	defer t.close()
	if err := c.eachPart(func(entries []journalEntry) error {
		n, err := t.applyPart(entries)
		bytes += n
		return err
	}); err != nil {
		return bytes, err
	}
	return bytes, t.sync()
}

// markUnsynced adds a file to the next sync, which it runs if Options.MaxUnsyncedFiles is reached.
func (t *journalTargets) markUnsynced(file vfs.File) error {
	if !t.isUnsynced[file] {
		t.isUnsynced[file], t.unsynced = true, append(t.unsynced, file)
	}
	if len(t.unsynced) == t.dir.options.MaxUnsyncedFiles {
		return t.sync()
	}
	return nil
}

func (t *journalTargets) sync() error {
	files := t.unsynced
	t.unsynced = nil
	clear(t.isUnsynced)
	// This also works for files in other log directories, because each file knows its own file system.
	return errors.Join(vfs.SyncFiles(t.dir.fs, files)...)
}

func (t *journalTargets) applyPart(entries []journalEntry) (bytes int64, err error) {
	var runs []*replayRun
	last := map[vfs.File]*replayRun{}
	err = t.each(entries, func(e *journalEntry, file vfs.File, first bool) error {
		if first {
			if _, err := t.dir.reconcile(file, e.path(), e.pos); err != nil {
				return err
			}
			if err := t.markUnsynced(file); err != nil {
				return err
			}
		}
		if len(e.bytes) == 0 || e.doubtful && isOverwritten(e, file) {
			return nil
		}
		if outdated, err := t.isOutdated(e, file); outdated || err != nil {
			return err
		}
		run := last[file]
		if run == nil || run.end != e.pos {
			run = &replayRun{file: file, path: e.path(), pos: e.pos, end: e.pos}
			last[file], runs = run, append(runs, run)
		}
		run.bufs, run.end = append(run.bufs, e.bytes), run.end+int64(len(e.bytes))
		return nil
	})
	for i := 0; i < len(runs) && err == nil; i++ {
		if err = t.dir.replayRun(runs[i]); err == nil {
			bytes += runs[i].end - runs[i].pos
			err = t.markUnsynced(runs[i].file)
		}
	}
	return bytes, err
}

func (d *Dir) replayRun(r *replayRun) error {
	deleted := strings.Contains(r.path, formats.DeleteSuffix+"/") // its earlier entries have the former directory name
	if size, err := r.file.Size(); err == nil && size < r.pos && !deleted {
		d.warn(Warning{Message: "acknowledged records are in neither the journal nor the segment", Path: r.path,
			Hint: fmt.Sprintf("the bytes from %d to %d are lost; the broker copies the partition from another "+
				"replica if there is one", size, r.pos)})
	}
	if n, err := r.file.WriteAt(r.bufs, r.pos); err != nil || n != r.end-r.pos {
		return fmt.Errorf("%s: short write during write-ahead journal replay, %d of %d bytes written: %w", r.path, n,
			r.end-r.pos, cmp.Or(err, vfs.ErrIO))
	}
	return nil
}

// isOverwritten reports whether a file has data in an entry's range that is neither the entry's nor zeros. The log has
// then been truncated after the entry was written.
func isOverwritten(e *journalEntry, file vfs.File) bool {
	found := make([]byte, len(e.bytes))
	n, _ := file.ReadAt(found, e.pos)
	for i, b := range found[:n] {
		if b != 0 && b != e.bytes[i] {
			return true
		}
	}
	return false
}

// openJournaled opens the segment file of an entry. It returns nil if the file no longer exists or its directory
// belongs to another topic. Either StreamsFile or partition.metadata is enough to identify the topic, because that
// file may be corrupt and restored later.
//
// It also returns nil for any segment but the last. Such a segment was synced when the log rolled, and may have been
// replaced since.
func (d *Dir) openJournaled(e *journalEntry, path string, listed bool) (vfs.File, error) {
	if !listed {
		text, err := readSmall(d.fs, e.folder+"/"+formats.MetadataFile, false)
		if errors.Is(err, vfs.ErrNotExist) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		if topic, err := formats.ParsePartitionMetadata(text); err != nil || topic != e.id.Topic {
			return nil, nil
		}
	}
	names, err := d.fs.List(e.folder)
	if errors.Is(err, vfs.ErrNotExist) {
		return nil, nil
	}
	if err != nil || hasSegmentAfter(names, e.base) {
		return nil, err
	}
	file, err := d.fs.Open(path)
	if errors.Is(err, vfs.ErrNotExist) {
		return nil, nil
	}
	return file, err
}

func hasSegmentAfter(names []string, base record.Offset) bool {
	return slices.ContainsFunc(names, func(name string) bool { b, is := formats.ParseLog(name); return is && b > base })
}
