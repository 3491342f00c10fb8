package core

import (
	"testing"

	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/record"
)

// TestControllersLoseTheirDisks: a node whose leader has lost committed metadata keeps running, logs
// the conflict and truncates nothing.
func TestControllersLoseTheirDisks(t *testing.T) {
	c, _ := oneNode(t)
	committed := c.metadata.Quorum.HighWatermark()
	cut := func(to record.Offset) {
		c.metadata.QuorumStep(func(_ *quorum.Quorum, _ int64, f *quorum.Facts) { f.Cut, f.To = true, to })
	}
	cut(committed)
	if c.Halted || c.metadata.Diverged() {
		t.Fatalf("a cut at %d, where it is committed, is refused", committed)
	}
	c.Effects.Disk = nil
	cut(committed - 1)
	if notes := c.Effects.Notes; c.Halted || len(c.Effects.Disk) > 0 || len(notes) == 0 ||
		notes[len(notes)-1].Kind != contract.NoteMetadataConflict {
		t.Fatalf("a cut at %d of a log that is committed up to %d: %+v, %v", committed-1, committed, c.Effects.Disk,
			c.Effects.Notes)
	}
}
