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

// Somebody may have moved a partition's folder from one directory to another while the node was stopped, as people do with Kafka: the list and the checkpoints of the first still have it, and it is
// found in the second.

// AllFolders lists the partition folders of all directories, by directory. A folder that was moved gets its log start first, durably: its recovery needs it, and without it deleted records come back.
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
	if err := dropTwins(dirs, all); err != nil {
		return nil, err
	}
	for i, d := range dirs {
		for j := range all[i] {
			if err := d.takeStart(dirs, &all[i][j]); err != nil {
				return nil, &DirError{d.id, err}
			}
		}
	}
	return all, nil
}

// DirError is a failure of one directory.
type DirError struct {
	Dir stream.DirID
	Err error
}

func (e *DirError) Error() string { return e.Err.Error() }
func (e *DirError) Unwrap() error { return e.Err }

// takeStart takes a folder's log start from the directory that still lists the same stream.
func (d *Dir) takeStart(dirs []*Dir, f *Folder) error {
	for _, from := range dirs {
		start := from.marks.starts[f.Name]
		if from == d || f.doomed || start <= f.start {
			continue
		}
		text, err := readSmall(d.fs, f.Name+"/"+formats.MetadataFile, false)
		if err != nil {
			return nil // Recover says what is wrong with it
		}
		topic, err := formats.ParsePartitionMetadata(text)
		if err != nil || from.list.streams[stream.ID{Topic: topic, Partition: f.partition}] != f.topic {
			continue
		}
		if err := d.beginsAt(f, start); err != nil {
			return err
		}
	}
	return nil
}

// beginsAt enters a log start in the directory's checkpoint.
func (d *Dir) beginsAt(f *Folder, start record.Offset) error {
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

// Moved has a directory forget the streams that another one has now. Call it after the last Add and before the first Enlist.
func Moved(dirs []*Dir) {
	for _, from := range dirs {
		for _, id := range formats.SortedStreams(from.list.streams) {
			if to := slices.IndexFunc(dirs, func(d *Dir) bool { return d.logs[id] != nil }); to >= 0 && dirs[to] != from {
				delete(from.list.streams, id)
				from.list.torn = true // so that it is written anew
			}
		}
	}
}
