package tiercheck

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// discard is a truncation in progress that restarts a log from the object store.
type discard struct {
	generation stream.Generation
	lastCopies []batchID // the batches of the log that no segment object has
}

// CheckDiscard verifies that a replica that restarts from the store keeps, in *.rescued files, each batch of its log
// that no segment object has. disk is the disk of the step's node.
func (c *LastCopyChecker) CheckDiscard(s *oracle.Step, disk *oracle.Disk) {
	if ev := s.Event; ev.Kind == contract.EvTruncated {
		key := replicaKey{s.Node, s.Life, ev.Stream}
		if d, ok := c.discards[key]; ok && d.generation == ev.Generation {
			delete(c.discards, key)
			c.checkRescued(s, c.byID[ev.Stream], d.lastCopies, disk)
		}
	}
	for i := range s.Effects.Disk {
		op := &s.Effects.Disk[i]
		l := c.byID[op.Stream]
		if l == nil || op.Kind != contract.DiskTruncate || op.State == nil {
			continue
		}
		var retained []batchID
		for _, b := range c.retainedBatches(l) {
			retained = append(retained, c.idOf(l.ID, &b.Batch))
		}
		local := dropBatches(retained, c.dropBatchesOnDisk(slices.Clone(retained), l, []*oracle.Disk{disk}))
		if last := c.dropBatchesInStore(local, s.Node, ""); len(last) > 0 {
			c.discards[replicaKey{s.Node, s.Life, l.ID}] = discard{op.Generation, last}
		}
	}
}

func (c *LastCopyChecker) checkRescued(s *oracle.Step, l *Log, needed []batchID, disk *oracle.Disk) {
	dir := disk.FolderOf(fmt.Sprintf("%s-%d", l.Topic, l.ID.Partition))
	names, _ := disk.Names(dir)
	for _, name := range names {
		if data, _ := disk.Peek(dir + "/" + name); strings.HasSuffix(name, ".rescued") {
			needed = dropBatches(needed, c.appendIDs(nil, l.ID, data))
		}
	}
	if c.run.Reach(mark.TierRescued); len(needed) > 0 {
		c.fail("O8", l, "node %d discards its copy of the committed offsets %d to %d, which no segment object has",
			s.Node, needed[0].base, needed[0].next-1)
	}
}
