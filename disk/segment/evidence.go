package segment

import (
	"errors"
	"slices"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/vfs"
)

// ReadOptional reads a small file of the directory. It returns nil if there is none.
func (d *Dir) ReadOptional(name string) ([]byte, error) {
	text, err := d.ReadSlot(name)
	if errors.Is(err, vfs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

// DiscardMetadata sets the metadata log aside, with its snapshots and quorum-state, and returns the
// new name of its directory. The directory must not be recovered yet. A call that is interrupted
// can be repeated.
func (d *Dir) DiscardMetadata() (aside string, err error) {
	if err := errors.Join(d.forgetMetadataPoint(), d.readList()); err != nil {
		return "", err
	}
	if err := d.strike(&Log{id: stream.Metadata, topic: stream.MetadataName}); err != nil {
		return "", err
	}
	if aside, err = d.strayName(stream.MetadataName, stream.Metadata); err != nil {
		return "", err
	}
	if err := d.fs.Rename(contract.SnapshotFolder, aside); errors.Is(err, vfs.ErrNotExist) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	return aside, d.fs.SyncDir("")
}

// forgetMetadataPoint removes the recovery point of the metadata log. Recovery would take a shorter
// log for a damaged one.
func (d *Dir) forgetMetadataPoint() error {
	text, err := d.ReadOptional(contract.RecoveryPointCheckpoint)
	if text == nil {
		return err
	}
	entries, _ := contract.ParseCheckpoint(text) // a damaged file counts as an empty one
	entries = slices.DeleteFunc(entries, func(e contract.CheckpointEntry) bool {
		return e.Topic == stream.MetadataName
	})
	return d.WriteSlot(contract.Store{Slot: contract.Slot{Dir: d.id, Name: contract.RecoveryPointCheckpoint},
		Bytes: contract.FormatCheckpoint(entries)})
}
