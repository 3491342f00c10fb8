package segment

import (
	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
)

// WriteFirstFile writes a file to the directory of a metadata log that has no segment yet. It writes partition.metadata
// first, because recovery could not identify the directory without it.
func (d *Dir) WriteFirstFile(s contract.Store) error {
	metadata := contract.Slot{Dir: d.id, Name: contract.SnapshotFolder + "/" + formats.MetadataFile}
	if err := d.WriteSlot(contract.Store{Slot: metadata,
		Bytes: formats.PartitionMetadata(stream.MetadataTopic)}); err != nil {
		return err
	}
	return d.WriteSlot(s)
}
