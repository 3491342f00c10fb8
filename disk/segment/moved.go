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

// inheritCheckpoints corrects the checkpoint entries of a partition that another log directory still lists. The log
// start offset moves with the partition. After a crash, this log directory can also have entries of a deleted log with
// the same name, which would hide records or report them as lost. The broker's own moves remove such entries first.
func (d *Dir) inheritCheckpoints(dirs []*Dir, f *Folder) error {
	mayBeStale := d.list.known && !d.clean && !f.listed && !slices.Contains(d.marks.movedIn, f.Name) &&
		max(f.start, f.point, f.watermark, f.cleaned) > 0
	var source Folder
	found := false
	for _, from := range dirs {
		m := &from.marks
		if from != d && !f.doomed && (mayBeStale || m.starts[f.Name] > f.start) && d.isListedIn(from, f) {
			found, source = true, Folder{start: max(source.start, m.starts[f.Name]), point: m.points[f.Name],
				watermark: m.watermarks[f.Name], cleaned: m.cleaned[f.Name]}
		}
	}
	if !found {
		return nil
	}
	if source.start < f.start {
		d.warn(Warning{Message: "a moved partition takes the log start offset of its former log directory",
			Path: f.Name, Hint: fmt.Sprintf("the offset is %d, and this log directory had %d, probably for a deleted "+
				"topic of that name: if the latter was correct, delete the records again", source.start, f.start)})
	}
	for _, e := range []struct {
		file   string
		offset *record.Offset
		source record.Offset
	}{
		{contract.RecoveryPointCheckpoint, &f.point, source.point},
		{contract.HighWatermarkCheckpoint, &f.watermark, source.watermark},
		{contract.CleanerCheckpoint, &f.cleaned, source.cleaned},
		{contract.LogStartCheckpoint, &f.start, source.start},
	} {
		if mayBeStale && *e.offset > e.source || e.offset == &f.start && e.source > f.start {
			*e.offset = e.source
			if err := d.replaceEntry(e.file, f, e.source); err != nil {
				return err
			}
		}
	}
	return nil
}

// isListedIn reports whether another log directory lists the log that is in f.
func (d *Dir) isListedIn(other *Dir, f *Folder) bool {
	text, err := readSmall(d.fs, f.Name+"/"+formats.MetadataFile, false)
	if err != nil {
		return false // Recover reports the problem.
	}
	topic, err := formats.ParsePartitionMetadata(text)
	return err == nil && other.list.streams[stream.ID{Topic: topic, Partition: f.partition}] == f.topic
}

// replaceEntry durably sets a partition's offset in one of the log directory's checkpoint files.
func (d *Dir) replaceEntry(file string, f *Folder, offset record.Offset) error {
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
				delete(from.list.streams, id)
				from.list.torn = true // Force a rewrite of the list.
			}
		}
	}
}
