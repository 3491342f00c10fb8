package segment

import (
	"errors"
	"fmt"
	"strings"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/imagefile"
	"odradek/disk/vfs"
)

const (
	imageSuffix = imagefile.Suffix
	partSuffix  = ".part" // a snapshot that Kafka never finished
)

// Snapshots lists the metadata snapshots of the directory by rising end, and tells whether kafka-storage format left a bootstrap.checkpoint. It is to be called
// before Recover: what interrupted writes left is removed, and a folder in which kafka-storage format put a snapshot and nothing else becomes a log's. What
// it returns is durable, for the log below a snapshot may be deleted.
func (d *Dir) Snapshots() (found []contract.Snapshot, bootstrap bool, err error) {
	if file, err := d.fs.Open(contract.BootstrapName); err == nil {
		bootstrap = true
		file.Close()
	} else if !errors.Is(err, vfs.ErrNotExist) {
		return nil, false, err
	}
	names, err := d.fs.List(contract.SnapshotFolder)
	if errors.Is(err, vfs.ErrNotExist) {
		return nil, bootstrap, nil
	} else if err != nil {
		return nil, false, err
	}
	identified := false
	for _, name := range names { // sorted: by end, for the digits have a fixed number
		path := contract.SnapshotFolder + "/" + name
		s, ok := imagefile.ParseName(name)
		switch {
		case strings.HasSuffix(name, imageSuffix+partSuffix), strings.HasSuffix(name,
			imageSuffix+formats.DeletedSuffix), strings.HasSuffix(name, imageSuffix+formats.TmpSuffix):
			err = d.fs.Remove(path)
		case ok:
			if s.Bytes, s.Last, err = imagefile.Settle(d.fs, path); err == nil {
				found = append(found, s)
			}
		}
		if err != nil {
			return nil, false, fmt.Errorf("%s: %w", path, err)
		}
		identified = identified || name == formats.MetadataFile
	}
	if len(found) > 0 && !identified {
		// Whole or not at all: beside segments a torn one would stop every start from here on.
		slot := contract.Slot{Dir: d.id, Name: contract.SnapshotFolder + "/" + formats.MetadataFile}
		if err := d.WriteSlot(contract.Store{Slot: slot,
			Bytes: formats.PartitionMetadata(stream.MetadataTopic)}); err != nil {
			return nil, false, err
		}
	}
	return found, bootstrap, d.fs.SyncDir(contract.SnapshotFolder)
}

// LoadSlot answers a Load of a slot: whole batches from a position on, at most contract.LoadBytes unless the first is larger; empty at the end. Bytes that are no
// whole batch come as they are, for the core to refuse. It may run beside anything else.
func (d *Dir) LoadSlot(job *contract.Job) contract.Event {
	ev := contract.Event{Kind: contract.EvLoaded, Job: job.ID, Loaded: &contract.Loaded{}}
	var err error
	limit := d.options.Limits.Bytes(contract.LoadBytes)
	if ev.Loaded.Bytes, err = imagefile.Load(d.fs, job.Slot.Name, job.Pos, limit); err != nil {
		ev.Loaded = &contract.Loaded{Err: errcode.KafkaStorageError}
	}
	return ev
}
