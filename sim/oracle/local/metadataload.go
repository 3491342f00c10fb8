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
