package local

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/sim/oracle"
)

// checkSnapshotLoad verifies that a starting node rejects a metadata snapshot in which a batch has a wrong CRC.
func (c *Checker) checkSnapshotLoad(s *oracle.Step) {
	ev, ends := s.Event, c.leadership.stopping || c.leadership.halted
	rejects := func(n contract.Note) bool { return n.Kind == contract.NoteBadSnapshot }
	if ev.Kind == contract.EvLoaded && ev.Job == c.snapshotLoad && s.Image == nil && !ends &&
		!slices.ContainsFunc(s.Effects.Notes, rejects) {
		for it := record.Batches(ev.Loaded.Bytes); it.Next(); {
			if err := it.Batch.CheckCRC(); err != nil {
				c.fail("metadata", "the node accepted a corrupt batch of a metadata snapshot: %v", err)
			}
		}
	}
	for i := range s.Effects.Jobs {
		if job := &s.Effects.Jobs[i]; job.Kind == contract.JobLoad && job.Slot.Name != "" {
			c.snapshotLoad = job.ID
		}
	}
}
