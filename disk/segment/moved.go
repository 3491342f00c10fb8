package segment

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/startup"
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
		if err := d.correctCheckpoints(dirs, all[i]); err != nil {
			return nil, &DirError{d.id, err}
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

// logStartOf takes the inventory of a partition's log start offset.
func (d *Dir) logStartOf(dirs []*Dir, f *Folder) (startup.LogStart, error) {
	s := startup.LogStart{Entry: f.start, Listed: record.NoOffset, Carried: record.NoOffset}
	isHigher := func(other *Dir) bool { return other.marks.starts[f.Name] > f.start }
	if f.doomed || f.listed && d.marks.starts != nil && !slices.ContainsFunc(dirs, isHigher) {
		return s, nil
	}
	id, err := d.streamIn(f.Name, f.partition)
	if err != nil || id.Topic.IsZero() || id == stream.Metadata || f.listed && id != f.id {
		return s, err
	}
	for _, in := range dirs {
		lists := in.list.streams[id] == f.topic
		s.Moved = s.Moved || lists && in != d
		if lists && in.marks.starts != nil {
			s.Listed = max(s.Listed, in.marks.starts[f.Name])
		}
	}
	switch removed, wasRemoved := d.list.removed[f.Name]; {
	case f.listed || !d.list.known || d.clean || slices.Contains(d.marks.movedIn, f.Name):
	case !wasRemoved:
		s.Provenance = startup.Unknown
	case removed.ID == id:
		s.Provenance = startup.OfEarlierCopy
	default:
		s.Provenance = startup.OfOtherTopic
	}
	names, err := d.fs.List(f.Name)
	s.Carried = startup.CarriedStart(id.Topic, names)
	isUnknown := s.Carried == record.NoOffset && s.Listed == record.NoOffset && len(segmentBases(names)) > 0
	if isUnknown && d.marks.startsCorrupt != nil {
		return s, fmt.Errorf("%w, and %s has no start file: repair the checkpoint file, or remove it, in which case "+
			"deleted records can reappear", d.marks.startsCorrupt, f.Name)
	}
	return s, err
}

// correctCheckpoints gives the partitions that have moved into this log directory their own checkpoint entries.
func (d *Dir) correctCheckpoints(dirs []*Dir, folders []Folder) error {
	starts, cleared := map[string]record.Offset{}, map[string]record.Offset{}
	for i := range folders {
		f := &folders[i]
		s, err := d.logStartOf(dirs, f)
		if err != nil {
			return err
		}
		start, entriesApply := s.Decide()
		if start < f.start {
			d.warn(Warning{Message: "a moved partition takes the log start offset of its former log directory",
				Path: f.Name, Hint: fmt.Sprintf("the offset is %d, and this log directory had %d, probably for a "+
					"deleted topic of that name: if the latter was correct, delete the records again", start, f.start)})
		}
		if start != f.start {
			f.start, starts[f.Name], d.startFiles[f.Name] = start, start, start
		}
		if !entriesApply {
			f.point, f.watermark, f.cleaned, cleared[f.Name] = 0, 0, 0, 0
		}
	}
	return errors.Join(
		d.changeCheckpoint(contract.RecoveryPointCheckpoint, d.marks.points, cleared),
		d.changeCheckpoint(contract.HighWatermarkCheckpoint, d.marks.watermarks, cleared),
		d.changeCheckpoint(contract.CleanerCheckpoint, d.marks.cleaned, cleared),
		d.changeCheckpoint(contract.LogStartCheckpoint, d.marks.starts, starts))
}

// changeCheckpoint durably replaces some entries of a checkpoint file. Both maps are by partition directory.
func (d *Dir) changeCheckpoint(file string, old, changes map[string]record.Offset) error {
	if !slices.ContainsFunc(sortedFolders(changes), func(f string) bool { return old[f] != changes[f] }) {
		return nil
	}
	var entries []contract.CheckpointEntry
	offsets := mergeOffsets(old, changes)
	for _, folder := range sortedFolders(offsets) {
		if topic, partition, ok := formats.ParseFolder(folder); ok {
			entries = append(entries, contract.CheckpointEntry{Topic: topic, Partition: partition,
				Offset: offsets[folder]})
		}
	}
	return d.WriteSlot(contract.Store{Slot: contract.Slot{Dir: d.id, Name: file},
		Bytes: contract.FormatCheckpoint(entries)})
}

// mergeOffsets returns a new map, in which later arguments override earlier ones.
func mergeOffsets(all ...map[string]record.Offset) map[string]record.Offset {
	merged := map[string]record.Offset{}
	for _, offsets := range all {
		for folder, offset := range offsets { // any order: independent
			merged[folder] = offset
		}
	}
	return merged
}

func sortedFolders(offsets map[string]record.Offset) (folders []string) {
	for folder := range offsets { // any order: sorted below
		folders = append(folders, folder)
	}
	slices.Sort(folders)
	return folders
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
