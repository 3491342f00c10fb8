package segment

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/replica/doubt"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/segment/internal/startup"
	"odradek/disk/vfs"
)

// Folder is one entry of the root that Recover has to look at.
type Folder struct {
	Name      string
	topic     string
	partition int32
	doomed    bool      // its removal has begun
	listed    bool      // a stream of that name is in the list: the folder was made to its end
	id        stream.ID // of that one
	start     record.Offset
	point     record.Offset
	watermark record.Offset
	cleaned   record.Offset
}

var checkpointFiles = []string{contract.LogStartCheckpoint, contract.RecoveryPointCheckpoint,
	contract.HighWatermarkCheckpoint, contract.CleanerCheckpoint}

// smallFiles are the other files at the root that are replaced as a whole.
var smallFiles = []string{contract.CleanMark, formats.StreamsFile, evidence.HistoryFile, evidence.ConflictFile,
	evidence.ConsentFile, IdentityCopy, doubt.File}

// marks are what the checkpoint files of a directory say, by folder.
type marks struct {
	starts, points, watermarks, cleaned map[string]record.Offset

	startsCorrupt error // why starts is nil although its file exists

	movedIn []string // the partitions whose move into this log directory recovery has completed
}

// Folders lists the root's partition folders, sorted by name, doomed ones included. Other names are not ours to touch.
func (d *Dir) Folders() ([]Folder, error) {
	if !d.replayed {
		if _, err := d.Replay(nil); err != nil {
			return nil, err
		}
	}
	if err := d.readList(); err != nil {
		return nil, err
	}
	if err := d.readMarks(); err != nil {
		return nil, err
	}
	names, err := d.fs.List("")
	if err != nil {
		return nil, err
	}
	d.deletionsFinished = slices.Contains(names, recoveringFile)
	listed := map[string]stream.ID{}
	for id, topic := range d.list.streams { // any order: a struck name is free before another stream is listed by it
		listed[formats.FolderName(topic, id.Partition)] = id
	}
	var folders []Folder
	for _, name := range names {
		if _, isKept := journal.KeptRun(d.fs, name); isKept {
			continue
		}
		if name == journal.Sentinel {
			d.warnIfJournalLost()
		}
		// a Store that never finished, and may not be asked for again
		small, isTmp := strings.CutSuffix(name, formats.TmpSuffix)
		if isTmp && (slices.Contains(checkpointFiles, small) || slices.Contains(smallFiles, small)) {
			if err := d.fs.Remove(name); err != nil {
				return nil, err
			}
		} else if strings.HasSuffix(name, formats.StraySuffix) && strings.HasPrefix(name, stream.MetadataName+"-") {
			d.recordUnused(name, "this directory holds a metadata log that corruption or --discard-metadata has set "+
				"aside: keep it until the cluster has recovered")
		} else if strings.HasSuffix(name, formats.StraySuffix) {
			d.recordUnused(name,
				"this stray directory holds a partition that the broker did not expect here: check its topic ID, "+
					"and delete it if you do not need its records")
		} else if formats.IsDeletedName(name) {
			folders = append(folders, Folder{Name: name, doomed: true})
		} else if topic, partition, ok := formats.ParseFolder(name); ok {
			id, is := listed[name]
			folders = append(folders, Folder{Name: name, topic: topic, partition: partition, listed: is, id: id,
				start: d.marks.starts[name], point: d.marks.points[name], watermark: d.marks.watermarks[name], cleaned: d.marks.cleaned[name]})
		}
	}
	return folders, nil
}

// readMarks reads the checkpoint files. A corrupt one counts as missing. The start files then provide the log start
// offsets, and the other files only say what need not be read again, and what must be there. Those of a directory that
// Kafka left without a clean shutdown are not used, because Kafka syncs less than they say here.
//
// Any other error ends the recovery. The file may be intact, and without it corruption can look like a torn write.
func (d *Dir) readMarks() (failed error) {
	var err error
	d.marks.starts, err = d.readCheckpoint(contract.LogStartCheckpoint)
	if errors.As(err, new(corrupt)) {
		d.marks.startsCorrupt = err
	} else if err != nil {
		return err
	}
	d.startFiles = mergeOffsets(d.marks.starts)
	read := func(name string) map[string]record.Offset {
		offsets, err := d.readCheckpoint(name)
		if err != nil && !errors.As(err, new(corrupt)) {
			failed = errors.Join(failed, err)
		}
		return offsets
	}
	if d.list.known || d.clean {
		d.marks.points = read(contract.RecoveryPointCheckpoint)
	}
	d.marks.cleaned = read(contract.CleanerCheckpoint)
	if d.list.known {
		d.marks.watermarks = read(contract.HighWatermarkCheckpoint)
	}
	return failed
}

// readCheckpoint reads a text checkpoint, by folder. It returns nil for a missing or empty one.
func (d *Dir) readCheckpoint(name string) (map[string]record.Offset, error) {
	text, err := d.ReadSlot(name)
	if errors.Is(err, vfs.ErrNotExist) || err == nil && len(text) == 0 {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	offsets, err := checkpointByFolder(text)
	if err != nil {
		d.warn(Warning{Message: "a checkpoint file is corrupt", Path: name,
			Hint: fmt.Sprintf("%v; the broker rebuilds the file from the partition directories; check the disk", err)})
		return nil, corrupt{fmt.Errorf("cannot parse %s: %w", name, err)}
	}
	return offsets, nil
}

func checkpointByFolder(text []byte) (map[string]record.Offset, error) {
	entries, err := contract.ParseCheckpoint(text)
	if err != nil {
		return nil, err
	}
	offsets := make(map[string]record.Offset, len(entries))
	for _, e := range entries {
		offsets[formats.FolderName(e.Topic, e.Partition)] = e.Offset
	}
	return offsets, nil
}

// removeLeftovers removes what an interrupted removal, compaction or Store left, and returns the other names.
func (d *dirFiles) removeLeftovers(folder string, names []string) ([]string, error) {
	var kept []string
	for _, name := range names {
		switch {
		case formats.IsLabel(name):
			kept = append(kept, name)
		case strings.HasSuffix(name, formats.DeletedSuffix), strings.HasSuffix(name, formats.CleanedSuffix),
			strings.HasSuffix(name, formats.TmpSuffix):
			if err := d.fs.Remove(folder + "/" + name); err != nil {
				return nil, err
			}
		default:
			kept = append(kept, name)
		}
	}
	return kept, nil
}

// identify reads partition.metadata, and restores a corrupt one from the list of streams or from the start file. An
// unlisted directory without a valid file and without segments is left from an interrupted Create, and is removed.
func (d *Dir) identify(folder Folder, names []string) (id stream.ID, exists bool, err error) {
	text, err := readSmall(d.fs, folder.Name+"/"+formats.MetadataFile, false)
	if err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return id, false, err
	}
	if folder.listed && folder.id != stream.Metadata && formats.LostTopicID(text, names, folder.id.Topic) {
		return folder.id, true, d.restoreTopicID(folder.Name, folder.id.Topic)
	}
	segments := slices.ContainsFunc(names, func(n string) bool { _, is := formats.ParseLog(n); return is })
	if folder.topic == stream.MetadataName && segments { // Its ID is the same in every cluster.
		if topic, err := formats.ParsePartitionMetadata(text); err != nil || topic != stream.MetadataTopic {
			return stream.Metadata, true, d.restoreTopicID(folder.Name, stream.MetadataTopic)
		}
	}
	if err == nil {
		var topic record.UUID
		if topic, err = formats.ParsePartitionMetadata(text); err == nil {
			id = stream.ID{Topic: topic, Partition: folder.partition}
			if folder.listed && id != folder.id {
				return id, false, nil // no CRC covers the file; taken for another topic's, the folder would be deleted as a stray
			}
			if _, listed := d.list.streams[id]; !segments && !listed {
				err = d.finishCreate(folder.Name)
			}
			return id, err == nil, err
		}
	}
	if folder.listed {
		return id, false, nil
	}
	if topic, ok := startup.CarriedTopic(names); ok && segments {
		return stream.ID{Topic: topic, Partition: folder.partition}, true, d.restoreTopicID(folder.Name, topic)
	}
	if segments {
		return id, false, d.setAsideUnidentified(folder, err)
	}
	if folder.topic == stream.MetadataName { // slots of the quorum may have come before the log: keep them
		if slices.Contains(names, formats.MetadataFile) {
			err = errors.Join(d.fs.Remove(folder.Name+"/"+formats.MetadataFile), d.fs.SyncDir(folder.Name))
			return id, false, err
		}
		return id, false, nil
	}
	isOther := func(n string) bool { return n != formats.MetadataFile && !isEpochMarker(n) && !isStartFile(n) }
	if slices.ContainsFunc(names, isOther) {
		d.recordUnused(folder.Name, "the directory is named like a partition but contains other files")
		return id, false, nil
	}
	return id, false, d.removeFolder(folder.Name)
}

// restoreTopicID writes the partition.metadata of a directory again.
func (d *Dir) restoreTopicID(folder string, topic record.UUID) error {
	name := folder + "/" + formats.MetadataFile
	d.warn(Warning{Message: "a partition.metadata file is missing or corrupt", Path: name,
		Hint: "the node knows the topic ID, and writes the file again"})
	return d.storeFile(contract.Store{Slot: contract.Slot{Dir: d.id, Name: name},
		Bytes: formats.PartitionMetadata(topic)})
}

// finishCreate makes a folder durable that has no segments yet: the process may have ended inside Create, so that its file reads well from the page
// cache only. A segment proves that Create returned.
func (d *Dir) finishCreate(folder string) error {
	path := folder + "/" + formats.MetadataFile
	if err := d.onFile(path, func(file vfs.File) error {
		if _, err := d.reconcile(file, path, 0); err != nil {
			return err
		}
		return file.SyncData()
	}); err != nil {
		return err
	}
	if err := d.fs.SyncDir(folder); err != nil {
		return err
	}
	return d.fs.SyncDir("")
}

// removeFolder removes a folder and the files in it, then syncs the root. Any part of it may have been done before. Folders within it are nobody's but the user's: they
// stay, and it with them.
func (d *dirFiles) removeFolder(folder string) error {
	names, err := d.fs.List(folder)
	if err != nil {
		return err
	}
	for _, name := range names {
		// A cleanup job may remove the file first. The next start removes a start file that was renamed meanwhile.
		if err := d.removeIfExist(folder + "/" + name); err != nil && !errors.Is(err, vfs.ErrExist) {
			return err
		}
	}
	if err := d.removeIfExist(folder); err != nil && !errors.Is(err, vfs.ErrExist) {
		return err
	}
	return d.fs.SyncDir("")
}
