package segment

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/startup"
	"odradek/disk/vfs"
)

// The start file of a partition directory follows its entry in the log start checkpoint, so that the offset moves with
// the directory (design record 97).

func isStartFile(name string) bool { return strings.HasPrefix(name, formats.StartPrefix) }

// setStartFile leaves exactly one start file in a directory that has the given names. It does not sync.
func setStartFile(fs vfs.FS, folder string, names []string, id stream.ID, start record.Offset) (err error) {
	if id == stream.Metadata {
		return nil
	}
	want := startup.StartFile(id.Topic, start)
	exists := slices.Contains(names, want)
	for _, name := range names {
		switch {
		case err != nil || !isStartFile(name) || name == want:
		case exists:
			err = fs.Remove(folder + "/" + name)
		default:
			err, exists = fs.Rename(folder+"/"+name, folder+"/"+want), true
		}
	}
	if exists {
		return err
	}
	return touch(fs, folder+"/"+want)
}

// updateStartFiles applies a log start checkpoint that has just been stored. It runs concurrently with deletions and
// moves, so it leaves a directory that it cannot change to the next checkpoint.
func (d *Dir) updateStartFiles(text []byte) error {
	starts, err := checkpointByFolder(text)
	if err != nil || d.startFiles == nil {
		return nil // Recovery reports a malformed checkpoint, and updates the start files.
	}
	for _, folder := range sortedFolders(mergeOffsets(d.startFiles, starts)) {
		start := starts[folder]
		if start == d.startFiles[folder] {
			continue
		}
		delete(d.startFiles, folder)
		switch err := d.updateStartFile(folder, start); {
		case start == 0 && (err == nil || errors.Is(err, vfs.ErrNotExist)):
		case err == nil:
			d.startFiles[folder] = start
		case errors.Is(err, vfs.ErrNotExist), errors.Is(err, vfs.ErrNoSpace), errors.Is(err, vfs.ErrTooMany):
			d.startFiles[folder] = record.NoOffset
		default:
			return err
		}
	}
	return nil
}

// updateStartFile returns vfs.ErrNotExist unless the directory holds a listed log.
func (d *Dir) updateStartFile(folder string, start record.Offset) error {
	topic, partition, _ := formats.ParseFolder(folder)
	id, err := d.streamIn(folder, partition)
	if err != nil {
		return err
	}
	d.list.mu.Lock()
	listed := d.list.streams[id] == topic
	d.list.mu.Unlock()
	if !listed {
		return vfs.ErrNotExist
	}
	names, err := d.fs.List(folder)
	if err != nil {
		return err
	}
	return setStartFile(d.fs, folder, names, id, start)
}

// settleStartFile makes the start file of a recovered log agree with the checkpoint.
func (r *recovery) settleStartFile() error {
	l, fs, logStart := r.log, r.writer.fs, r.start
	if len(l.segs) > 0 {
		logStart = max(logStart, l.segs[0].base)
	}
	carried := max(startup.CarriedStart(l.id.Topic, r.names), 0)
	if carried > logStart {
		r.writer.warn(Warning{Message: "the log start offset is lower than before", Path: l.folder,
			Hint: fmt.Sprintf("the offset is %d according to %s, and the partition directory had %d: if the latter "+
				"was correct, delete the records again", logStart, contract.LogStartCheckpoint, carried)})
	}
	err := setStartFile(fs, l.folder, r.names, l.id, r.start)
	if errors.Is(err, vfs.ErrNoSpace) {
		return nil // The checkpoint file suffices while the partition stays here.
	} else if err != nil || carried == r.start && (r.start == 0 || r.writer.list.streams[l.id] != "") {
		return err
	}
	return fs.SyncDir(l.folder) // A former log directory is about to forget the partition.
}

// copyStartFile gives the copy of a log the start file that is among the names of the original.
func (f *futureReplica) copyStartFile(id stream.ID, original []string) error {
	names, err := f.dir.fs.List(f.folder)
	if err != nil {
		return err
	}
	return setStartFile(f.dir.fs, f.folder, names, id, max(startup.CarriedStart(id.Topic, original), 0))
}
