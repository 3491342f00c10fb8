package segment

import (
	"errors"
	"fmt"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/segment/tail"
	"odradek/disk/vfs"
)

// A file is displaced if another process has removed or replaced it. Writes and syncs of the open file keep succeeding,
// but the data is missing after a restart. The store therefore checks the journal and the segments periodically,
// and the Dir checks a segment at each roll and checkpoint (decision 38).

// replacedSuffix is appended to the name of a foreign file that was found at the path of an active segment.
const replacedSuffix = ".replaced"

func displaced(file vfs.File, size int64) bool {
	tracked, ok := file.(vfs.Tracked)
	return ok && tracked.Displaced(size)
}

// AppendStreams appends the ids of all logs in no particular order.
func (d *Dir) AppendStreams(ids []stream.ID) []stream.ID {
	for id := range d.logs { // any order: the checks are independent
		ids = append(ids, id)
	}
	return ids
}

// CheckSegments restores the displaced active segments of the logs, and takes the log directory offline unless they
// were merely removed. It skips logs that are not in this log directory.
func (d *Dir) CheckSegments(ids []stream.ID, events []contract.Event) []contract.Event {
	for _, id := range ids {
		l := d.logs[id]
		if l == nil || d.fenced != nil || !l.displaced() {
			continue
		}
		if err := d.change(l, (*fileWriter).checkSegment); err != nil {
			events = d.fence(id, err, events)
		}
	}
	return events
}

// CheckClosed appends an event if closed segments are displaced. It also returns the number of files that it has
// checked.
func (v *View) CheckClosed(events []contract.Event) (_ []contract.Event, checked int) {
	if v.id == stream.Metadata {
		return events, 0
	}
	var bases []record.Offset
	for i := range v.sealed {
		if s := &v.sealed[i]; displaced(s.file, int64(s.size)) {
			bases = append(bases, s.base)
		}
	}
	if bases != nil {
		events = append(events,
			contract.Event{Kind: contract.EvDisplaced, Stream: v.id, Displaced: &contract.Displaced{Bases: bases}})
	}
	return events, len(v.sealed)
}

// checkSegment restores the active segment of a log if it is displaced. The log continues if the file was only removed,
// which a cleanup of empty files does to a segment whose batches are all in its tail. After an error, the log directory
// goes offline, which closes the last file descriptors, so takeOver then restores the segments of the other logs.
func (w *fileWriter) checkSegment(l *logFiles) error {
	if !l.displaced() {
		return nil
	}
	path, outcome := l.path(l.last().base), "the broker restored the segment from its open file handle"
	wasReplaced, err := w.restoreSegment(l)
	switch {
	case err != nil:
		outcome = fmt.Sprintf("the broker could not restore the segment (%v): restart the node, which then copies "+
			"the partition from another replica or reports it as corrupt", err)
	case wasReplaced:
		outcome += ": restart the node"
	default:
		w.warn(Warning{Message: "another process removed or replaced an active segment", Path: path, Hint: outcome})
		return nil
	}
	w.changes.displaced = true
	return fmt.Errorf("another process removed or replaced the active segment %s; %s", path, outcome)
}

// restoreOthers restores the displaced segments of all logs but one. Detached logs follow when their tasks end.
func (d *Dir) restoreOthers(except *Log) {
	d.foundDisplaced = true
	for _, id := range d.Streams() {
		if l := d.logs[id]; l != except {
			d.restoreIfDisplaced(l)
		}
	}
}

func (d *Dir) restoreIfDisplaced(l *Log) {
	if !l.displaced() {
		return
	}
	w := Warning{Message: "another process removed or replaced an active segment",
		Path: l.files.path(l.files.last().base), Hint: "the broker restored the segment from its open file handle"}
	if _, err := d.restoreSegment(&l.files); err != nil {
		w.Hint = "the broker could not restore the segment: " + err.Error()
	}
	d.warn(w)
}

func (l *Log) displaced() bool { return l.use != logDetached && l.files.displaced() }

func (l *logFiles) displaced() bool {
	s := l.last()
	return s != nil && displaced(s.file, int64(s.size))
}

// restoreSegment durably copies the open file of an active segment to its path, and continues in the copy. If another
// file has that path, restoreSegment renames that file.
func (d *dirFiles) restoreSegment(l *logFiles) (wasReplaced bool, err error) {
	id, err := d.streamIn(l.folder, l.id.Partition)
	if err == nil && id.Topic.IsZero() { // A cleanup by age removes that file first.
		path := l.folder + "/" + formats.MetadataFile
		id, err = l.id, errors.Join(d.removeIfExist(path), d.writeMetadata(path, formats.PartitionMetadata(l.id.Topic)))
	}
	if err != nil || id != l.id {
		return false, errors.Join(
			fmt.Errorf("the directory %s no longer exists or belongs to another topic", l.folder), err)
	}
	s, path := l.last(), l.path(l.last().base)
	file := tail.Wrap(s.file)
	err = file.Replace(func(old vfs.File) (restored vfs.File, err error) {
		_, stored := file.Stored(0, int64(s.size))
		err = retryIfRemoved(func() error {
			if restored, err = d.duplicate(old, stored, path+formats.TmpSuffix); err != nil {
				return err
			}
			if err = d.fs.Rename(path, path+replacedSuffix); err == nil {
				wasReplaced = true
			}
			if err = unlessMissing(err); err == nil {
				err = d.fs.Rename(path+formats.TmpSuffix, path)
			}
			if err != nil {
				_ = restored.Close() // Nothing depends on it.
			}
			return err
		})
		return restored, err
	})
	if err != nil {
		return wasReplaced, err
	}
	if _, err := file.Drain(); err != nil {
		return wasReplaced, err
	}
	return wasReplaced, d.fs.SyncDir(l.folder)
}

// duplicate returns a synced copy of a file, which must have at least a number of bytes.
func (d *dirFiles) duplicate(old vfs.File, least int64, path string) (vfs.File, error) {
	size, err := old.Size()
	if err != nil && (least > 0 || !errors.Is(err, vfs.ErrNotExist)) { // An empty file needs no descriptor.
		return nil, err
	}
	file, err := d.createNew(path)
	if err != nil {
		return nil, err
	}
	size = max(size, least)
	buf := make([]byte, min(size, batchscan.RecoverChunk))
	for at := int64(0); at < size && err == nil; at += int64(len(buf)) {
		buf = buf[:min(int64(len(buf)), size-at)]
		if err = vfs.ReadConfirmed(old, buf, at); err == nil {
			err = writeWhole(file, buf, at)
		}
	}
	if err = errors.Join(err, file.SyncData()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// CheckJournal replaces the journal if its file or its hard link has been removed. It syncs the logs that depend on the
// journal, and the next group commit creates a new one. No Round may be in flight.
func (d *Dir) CheckJournal(events []contract.Event) []contract.Event {
	j := &d.journal
	creating := len(d.commits) > 0 && d.commits[0].creates
	if creating || j.file == nil || d.fenced != nil || !j.displaced() && !d.guardRemoved() {
		return events
	}
	if d.tasks.running > 0 {
		d.tasks.journalLost = true
		return events
	}
	if events = d.finishCommits(events); d.fenced != nil {
		return events
	}
	if err := d.dropJournal(); err != nil {
		return d.fence(stream.ID{}, err, events)
	}
	d.warn(Warning{Message: "another process removed or replaced the journal", Path: journal.Folder,
		Hint: "the broker has synced the logs and no records are lost; exclude odradek-journal* from cleanup jobs"})
	return events
}

// retryJournalCheck completes a CheckJournal that had to wait for tasks.
func (d *Dir) retryJournalCheck(events []contract.Event) []contract.Event {
	if !d.tasks.journalLost || d.tasks.running > 0 || d.round != nil {
		return events
	}
	d.tasks.journalLost = false
	return d.CheckJournal(events)
}

func (j *journalWriter) displaced() bool {
	if displaced(j.file, j.length) {
		return true
	}
	file, ok := j.file.(vfs.Linked)
	if !ok || !j.isHardLinked {
		return false
	}
	links, err := file.Links()
	return err == nil && links < 2
}

// dropJournal syncs the logs that depend on the journal, and then removes the journal.
func (d *Dir) dropJournal() error {
	j := &d.journal
	logs := j.allLiveLogs()
	var files []vfs.File
	for _, l := range logs {
		files = append(files, l.files.dirty...)
	}
	if err := errors.Join(vfs.SyncFiles(d.fs, files)...); err != nil {
		return err
	}
	for _, l := range logs {
		l.since = 0
	}
	_ = j.close() // nothing depends on it any more
	marked, guarded := j.hasLinkFile, j.isGuarded
	d.resetJournal()
	return d.removeJournal(marked, guarded)
}

// resetJournal prepares for a new journal file. It advances the part number, so that no log appears to have entries in
// the new file.
func (d *Dir) resetJournal() {
	d.journal = newJournal(d.journal.seq, d.journal.part+2, &d.options)
	d.tasks.voids.retry()
}
