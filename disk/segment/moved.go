package segment

import (
	"errors"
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
			if err := d.inheritLogStart(dirs, &all[i][j]); err != nil {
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

// inheritLogStart copies a partition's log start offset from the log directory that still lists the same log.
func (d *Dir) inheritLogStart(dirs []*Dir, f *Folder) error {
	for _, from := range dirs {
		start := from.marks.starts[f.Name]
		if from == d || f.doomed || start <= f.start {
			continue
		}
		text, err := readSmall(d.fs, f.Name+"/"+formats.MetadataFile, false)
		if err != nil {
			return nil // Recover reports the problem.
		}
		topic, err := formats.ParsePartitionMetadata(text)
		if err != nil || from.list.streams[stream.ID{Topic: topic, Partition: f.partition}] != f.topic {
			continue
		}
		if err := d.checkpointLogStart(f, start); err != nil {
			return err
		}
	}
	return nil
}

// checkpointLogStart writes a log start offset to the log directory's checkpoint file.
func (d *Dir) checkpointLogStart(f *Folder, start record.Offset) error {
	var entries []contract.CheckpointEntry
	text, err := d.ReadSlot(contract.LogStartCheckpoint)
	if err == nil {
		entries, err = contract.ParseCheckpoint(text)
	}
	if err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	entries = slices.DeleteFunc(entries, func(e contract.CheckpointEntry) bool { return e.Topic == f.topic && e.Partition == f.partition })
	entries = append(entries, contract.CheckpointEntry{Topic: f.topic, Partition: f.partition, Offset: start})
	f.start = start
	return d.WriteSlot(contract.Store{Slot: contract.Slot{Dir: d.id, Name: contract.LogStartCheckpoint}, Bytes: contract.FormatCheckpoint(entries)})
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
