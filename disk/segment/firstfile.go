package segment

import (
	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
)

// WriteFirstFile puts a file into the folder of a metadata log that has no segment yet. The folder
// says whose it is first: recovery would not know it otherwise.
func (d *Dir) WriteFirstFile(s contract.Store) error {
	whose := contract.Slot{Dir: d.id, Name: contract.SnapshotFolder + "/" + formats.MetadataFile}
	if err := d.WriteSlot(contract.Store{Slot: whose,
		Bytes: formats.PartitionMetadata(stream.MetadataTopic)}); err != nil {
		return err
	}
	return d.WriteSlot(s)
}
