package local

import (
	"bytes"
	"fmt"

	"odradek/core/contract"
	"odradek/disk/segment/formats"
	"odradek/sim/oracle"
)

// checkStartState verifies that the producer snapshot is durable when a log restarts at the end of its tiered data. The
// broker could not rebuild the snapshot, because it has no local batches.
func (c *Checker) checkStartState(s *oracle.Step) {
	if ev := s.Event; ev.Kind == contract.EvTruncated {
		base, restarted := c.restarts[ev.Stream]
		delete(c.restarts, ev.Stream)
		if state, here := s.Core.Look(ev.Stream); restarted && here && !state.Failed {
			dir := c.node.Disk.FolderOf(fmt.Sprint(state.Topic, "-", ev.Stream.Partition))
			path := dir + "/" + formats.SnapshotName(base)
			data, err := c.node.Disk.Peek(path)
			if durable, ok := c.node.Disk.DurableData(path); err == nil && ok && !bytes.Equal(data, durable) {
				c.fail("durable", "the log has restarted at offset %d, but a power loss would change %s", base, path)
			}
		}
	}
	for i := range s.Effects.Disk {
		if op := &s.Effects.Disk[i]; op.Kind == contract.DiskTruncate && op.All && op.State != nil {
			c.restarts[op.Stream] = op.Base
		} else if op.Kind == contract.DiskTruncate || op.All {
			delete(c.restarts, op.Stream)
		}
	}
}
