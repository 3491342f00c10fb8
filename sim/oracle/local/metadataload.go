package local

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// checkMetadataLoad verifies that a starting node rejects each batch of metadata that has a wrong CRC.
func (c *Checker) checkMetadataLoad(s *oracle.Step) {
	ev, ends := s.Event, c.leadership.stopping || c.leadership.halted
	rejects := func(n contract.Note) bool { return n.Kind == contract.NoteBadSnapshot }
	if ev.Kind == contract.EvLoaded && ev.Job == c.metadataLoad && s.Image == nil && !ends &&
		!slices.ContainsFunc(s.Effects.Notes, rejects) {
		for it := record.Batches(ev.Loaded.Bytes); it.Next(); {
			if err := it.Batch.CheckCRC(); err != nil {
				c.fail("metadata", "the node accepted a corrupt batch of metadata: %v", err)
			}
		}
	}
	for i := range s.Effects.Jobs {
		job := &s.Effects.Jobs[i]
		if job.Kind == contract.JobLoad && (job.Slot.Name != "" || job.Stream == stream.Metadata) {
			c.metadataLoad = job.ID
		}
	}
}

// checkMetadataTail verifies that recovery truncates or reports a corrupt batch above the recovery point.
func (c *Checker) checkMetadataTail(boot *contract.Boot) {
	log := &boot.Metadata
	if log.Damage != "" || len(log.Lost) > 0 || log.Scanned == 0 {
		return
	}
	from := max(log.Committed, log.RecoveryPoint)
	for _, s := range boot.Snapshots {
		from = max(from, s.End)
	}
	dir := c.node.Disk.Root(int(contract.MetadataDir)) + stream.MetadataName + "-0"
	names, _ := c.node.Disk.Names(dir) // a new node has no log
	for _, path := range oracle.LogFiles(dir, names) {
		data, _ := c.node.Disk.Peek(path)
		for it := record.Batches(data); it.Next(); {
			if b := &it.Batch; from <= b.BaseOffset && b.BaseOffset < log.LogEnd && b.CheckCRC() != nil {
				c.fail("metadata", "recovery accepted the corrupt metadata batch at offset %d", b.BaseOffset)
			}
		}
	}
}
