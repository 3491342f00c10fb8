package segment

import (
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

// noteAbsent records an entry's partition if it is in none of the log directories, although it has not been deleted.
func (t *journalTargets) noteAbsent(e *journalEntry) {
	has := func(d *Dir) bool { _, err := d.fs.List(e.folder); return err == nil }
	topic, listed := t.listed[e.id]
	if t.guarded && listed && formats.FolderName(topic, e.id.Partition) == e.folder && !has(t.dir) &&
		!slices.ContainsFunc(t.others, has) {
		t.absent = append(t.absent, e.folder)
	}
}

// reportAbsent reports the partitions whose entries the removal of the journal would discard.
func (t *journalTargets) reportAbsent() error {
	if len(t.absent) == 0 {
		return nil
	}
	slices.Sort(t.absent)
	names := abbreviateList(slices.Compact(t.absent))
	if t.dir.options.KeepsUnappliedJournal {
		return fmt.Errorf("the write-ahead journal has records of %s, which none of the given directories contains; "+
			"pass all log directories of the node in one command. If you have deleted those partition directories, "+
			"start the node instead, which discards their records", names)
	}
	t.dir.warn(Warning{Message: "the journal has records that cannot be replayed", Path: journalFile,
		Hint: "no online log directory contains " + names + "; if you have moved those partition directories since " +
			"the crash, they may lack their last acknowledged records"})
	return nil
}
