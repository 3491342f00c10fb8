package segment

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// As with Kafka, an operator may move a partition directory to another log directory while the node is stopped.
// Recovery then finds the partition in the new log directory, while the StreamsFile and checkpoints of the old one
// still name it.

// AllFolders lists the partition directories of each log directory. It first transfers the log start offset of each
// moved partition durably, because recovery needs that offset to keep deleted records from reappearing.
func AllFolders(dirs []*Dir) ([][]Folder, error) {
	all := make([][]Folder, len(dirs))
	for _, d := range dirs {
		if _, err := d.Replay(dirs); err != nil {
			return nil, &DirError{d.id, err}
		}
	}
	for _, d := range dirs {
		if err := d.finishMoves(dirs); err != nil {
			return nil, err
		}
	}
	for i, d := range dirs {
		var err error
		if all[i], err = d.Folders(); err != nil {
			return nil, &DirError{d.id, err}
		}
	}
	if err := dropDuplicates(dirs, all); err != nil {
		return nil, err
	}
	for i, d := range dirs {
		for j := range all[i] {
			if err := d.inheritCheckpoints(dirs, &all[i][j]); err != nil {
				return nil, &DirError{d.id, err}
			}
		}
	}
	return all, nil
}

// DirError is a failure of one log directory.
type DirError struct {
	Dir stream.DirID
	Err error
}

func (e *DirError) Error() string { return e.Err.Error() }
func (e *DirError) Unwrap() error { return e.Err }

// inheritCheckpoints corrects the checkpoint entries of a partition that an operator has moved into this log directory.
// The log start offset moves with the partition.
func (d *Dir) inheritCheckpoints(dirs []*Dir, f *Folder) error {
	_, wasRemoved := d.list.removed[f.Name]
	mayBeStale := d.mayHaveStaleEntries(f)
	mayBeLow := slices.ContainsFunc(dirs, func(from *Dir) bool { return from.marks.starts[f.Name] > f.start })
	if f.doomed || !mayBeStale && !mayBeLow && (!wasRemoved || f.listed || f.start == 0) {
		return nil
	}
	id, err := d.streamIn(f.Name, f.partition)
	if err != nil {
		return err
	}
	former, found := d.formerEntries(dirs, f, id)
	if mayBeStale && (found || wasRemoved) { // Other entries stay, because Apache Kafka may have written them.
		if err := d.replaceStaleEntries(f, id, former, found); err != nil {
			return err
		}
	}
	if err := d.setEntry(contract.LogStartCheckpoint, f, &f.start, max(f.start, former.start)); err != nil {
		return err
	}
	return d.cancelRemoval(f, id)
}

// mayHaveStaleEntries reports whether the checkpoint entries of f can belong to an earlier log with the same name. A
// crash leaves such entries behind. They would hide the records of f, or report them as lost. The broker removes them
// before it creates a partition or moves one itself.
func (d *Dir) mayHaveStaleEntries(f *Folder) bool {
	return d.list.known && !d.clean && !f.listed && !slices.Contains(d.marks.movedIn, f.Name) && d.marks.has(f.Name)
}

// replaceStaleEntries limits the entries of f to those of its former log directory, which are zero unless it was found.
func (d *Dir) replaceStaleEntries(f *Folder, id stream.ID, former Folder, found bool) error {
	origin := ""
	if !found {
		origin = "; no log directory lists the partition, so its former offset is unknown"
		if id == d.list.removed[f.Name].ID {
			former.start = f.start // DeleteRecords applies to every copy of a partition.
		}
	}
	if former.start < f.start {
		d.warn(Warning{Message: "a moved partition takes the log start offset of its former log directory",
			Path: f.Name, Hint: fmt.Sprintf("the offset is %d, and this log directory had %d, probably for a deleted "+
				"topic of that name: if the latter was correct, delete the records again%s",
				former.start, f.start, origin)})
	}
	return errors.Join(
		d.setEntry(contract.RecoveryPointCheckpoint, f, &f.point, min(f.point, former.point)),
		d.setEntry(contract.HighWatermarkCheckpoint, f, &f.watermark, min(f.watermark, former.watermark)),
		d.setEntry(contract.CleanerCheckpoint, f, &f.cleaned, min(f.cleaned, former.cleaned)),
		d.setEntry(contract.LogStartCheckpoint, f, &f.start, min(f.start, former.start)))
}

// cancelRemoval lists the log in f before its former log directory stops listing it. After a crash in between, the
// removal of another topic's log would otherwise make its log start offset look stale.
func (d *Dir) cancelRemoval(f *Folder, id stream.ID) error {
	removed, wasRemoved := d.list.removed[f.Name]
	if !wasRemoved || f.listed || f.start == 0 || id == removed.ID || id.Topic.IsZero() {
		return nil
	}
	d.list.mu.Lock()
	defer d.list.mu.Unlock()
	d.list.streams[id] = f.topic
	return d.enlist(formats.AppendStreamLine(nil, "+", id, f.topic), 1)
}

// formerEntries returns the checkpoint entries of the other log directories that still list the log in f.
func (d *Dir) formerEntries(dirs []*Dir, f *Folder, id stream.ID) (former Folder, found bool) {
	for _, from := range dirs {
		if m := &from.marks; from != d && from.list.streams[id] == f.topic {
			found, former = true, Folder{start: max(former.start, m.starts[f.Name]), point: m.points[f.Name],
				watermark: m.watermarks[f.Name], cleaned: m.cleaned[f.Name]}
		}
	}
	return former, found
}

// setEntry durably sets a partition's offset in one of the log directory's checkpoint files. current is the field of f
// that holds the entry.
func (d *Dir) setEntry(file string, f *Folder, current *record.Offset, offset record.Offset) error {
	if *current == offset {
		return nil
	}
	*current = offset
	var entries []contract.CheckpointEntry
	text, err := d.ReadSlot(file)
	if err == nil {
		entries, err = contract.ParseCheckpoint(text)
	}
	if err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	entries = slices.DeleteFunc(entries, func(e contract.CheckpointEntry) bool {
		return e.Topic == f.topic && e.Partition == f.partition
	})
	entries = append(entries, contract.CheckpointEntry{Topic: f.topic, Partition: f.partition, Offset: offset})
	return d.WriteSlot(contract.Store{Slot: contract.Slot{Dir: d.id, Name: file},
		Bytes: contract.FormatCheckpoint(entries)})
}

// Moved removes from each StreamsFile the logs that are now in another log directory. Call it after the last Add and
// before the first Enlist.
func Moved(dirs []*Dir) {
	for _, from := range dirs {
		for _, id := range formats.SortedStreams(from.list.streams) {
			if to := slices.IndexFunc(dirs, func(d *Dir) bool { return d.logs[id] != nil }); to >= 0 && dirs[to] != from {
				topic := from.list.streams[id]
				from.list.removed[formats.FolderName(topic, id.Partition)] = formats.RemovedStream{ID: id, Topic: topic}
				delete(from.list.streams, id)
				from.list.torn = true // Force a rewrite of the list.
			}
		}
	}
}

// has reports whether a checkpoint file had an offset above 0 for a partition directory when recovery began.
func (m *marks) has(folder string) bool {
	return max(m.starts[folder], m.points[folder], m.watermarks[folder], m.cleaned[folder]) > 0
}

// appendRemovals appends the removals that a rewritten StreamsFile must keep for replaceStaleEntries, because the node
// can crash again before it has rewritten the checkpoint files.
func (d *Dir) appendRemovals(text []byte) []byte {
	var folders []string
	for folder, r := range d.list.removed { // any order: sorted below
		if d.marks.has(folder) && d.folders[folder] == nil && d.logs[r.ID] == nil {
			folders = append(folders, folder)
		}
	}
	slices.Sort(folders)
	for _, folder := range folders {
		text = formats.AppendStreamLine(text, "-", d.list.removed[folder].ID, d.list.removed[folder].Topic)
	}
	d.list.lines += len(folders)
	return text
}
