package segment

import (
	"errors"
	"fmt"
	"slices"

	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// An operator may move a partition directory to another log directory after a crash (moved.go). The partition's newest
// records then stay behind in the journal of the former one.

// isOutdated reports whether a moved log has another valid batch in the place of an entry. The node has then run
// without the journal's log directory, and the log's later entries would overwrite acknowledged records too.
func (t *journalTargets) isOutdated(e *journalEntry, file vfs.File) (bool, error) {
	outdated, moved := t.moved[file]
	if !moved || outdated {
		return outdated, nil
	}
	_, outdated, err := e.compare(file)
	if t.moved[file] = outdated; outdated {
		t.dir.warn(Warning{Message: "the journal has records that cannot be replayed", Path: e.path(),
			Hint: "the partition has newer records in another log directory, which the broker keeps; acknowledged " +
				"records from before the move may be lost"})
	}
	return outdated, err
}

// listFolder lists the partition directory for which the entries were written, if a log directory has it. One with
// only the marker of another run has taken its place. Saved records require their marker, because the node may have
// created the partition again.
func (t *journalTargets) listFolder(in *Dir, folder string) (names []string, has bool, err error) {
	names, err = in.fs.List(folder)
	if errors.Is(err, vfs.ErrNotExist) || errors.Is(err, vfs.ErrNotDir) {
		return nil, false, nil
	}
	marked := slices.ContainsFunc(t.runs, func(marker string) bool { return slices.Contains(names, marker) })
	return names, marked || t.restored == nil && (len(t.runs) == 0 || !slices.ContainsFunc(names, IsMarker)), err
}

// holdsOtherTopic reports whether an operator has replaced an entry's partition directory, which contains names, with
// that of a recreated topic. No checksum covers partition.metadata. However, corruption changes few bytes of a topic
// ID, whereas two random IDs differ in almost all of them.
func (t *journalTargets) holdsOtherTopic(in *Dir, e *journalEntry, names []string) (bool, error) {
	if _, listed := t.listed[e.id]; in != t.dir || !listed {
		return false, nil // openJournaled compares the IDs.
	}
	if slices.ContainsFunc(t.runs, func(marker string) bool { return slices.Contains(names, marker) }) {
		return false, nil
	}
	found, err := in.streamIn(e.folder, e.id.Partition)
	if err != nil || found.Topic.IsZero() {
		return false, err
	}
	different := 0
	for i, b := range found.Topic {
		if b != e.id.Topic[i] {
			different++
		}
	}
	return different > len(found.Topic)/2, nil
}

// noteAbsent records the partition of an entry that has no file, unless the node has deleted that file itself. rolled
// is set if a log directory has a later segment of the partition.
func (t *journalTargets) noteAbsent(e *journalEntry, rolled bool) {
	topic, listed := t.listed[e.id]
	if t.restored != nil || t.guarded && !rolled && listed && formats.FolderName(topic, e.id.Partition) == e.folder {
		t.absent = append(t.absent, e.folder)
	}
}

// idleAbsent returns a placeholder for each partition that has no entries, and is in none of the log directories.
func (t *journalTargets) idleAbsent(names []string) (idle []journalEntry) {
	for _, id := range formats.SortedStreams(t.listed) {
		folder := formats.FolderName(t.listed[id], id.Partition)
		_, present := slices.BinarySearch(names, folder)
		_, saved := slices.BinarySearch(t.absent, folder)
		has := func(d *Dir) bool { _, err := d.fs.List(folder); return err == nil }
		if !present && !saved && !slices.ContainsFunc(t.others, has) {
			idle = append(idle, journalEntry{id: id, folder: folder, base: noEntries})
		}
	}
	return idle
}

// saveAbsent saves the entries that the removal of the journal would discard. names lists the log directory.
func (t *journalTargets) saveAbsent(c journalContents, names []string) (err error) {
	slices.Sort(t.absent)
	t.absent = slices.Compact(t.absent)
	if len(t.absent) > 0 && t.dir.options.KeepsUnappliedJournal {
		return fmt.Errorf("the write-ahead journal has records of %s, which none of the given directories contains; "+
			"pass all log directories of the node in one command. If you have deleted those partition directories, "+
			"start the node instead, which sets their records aside", abbreviateList(t.absent))
	}
	isAbsent := func(e *journalEntry) bool { _, found := slices.BinarySearch(t.absent, e.folder); return found }
	outcome := "they may lack their last acknowledged records"
	idle := t.idleAbsent(names)
	for i := 0; i < len(t.runs) && len(c.records) > 0 && err == nil; i++ {
		if name := savedName(t.runs[i]); len(t.absent)+len(idle) > 0 {
			err = t.dir.saveEntries(t.runs[i], c, isAbsent, idle)
			outcome = "stop the node and move them back, and it restores their last records from " + name
		} else if slices.Contains(names, name) { // An earlier replay was interrupted.
			err = t.dir.removeSaved(t.runs[i])
		}
	}
	if len(t.absent) > 0 && err == nil {
		t.dir.warn(Warning{Message: "the journal has records that cannot be replayed", Path: journalFile,
			Hint: "no online log directory contains " + abbreviateList(t.absent) + "; if you have moved those " +
				"partition directories since the crash, " + outcome})
	}
	return err
}
