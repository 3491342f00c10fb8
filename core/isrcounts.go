package core

import (
	"odradek/core/image"
)

// ISRChanges counts how often replicas left and joined the ISRs of partitions that this node led,
// since its start: once for each change of a partition.
type ISRChanges struct{ Shrinks, Expands int64 }

// ISRChanges returns the counts. It is called between Steps.
func (c *Core) ISRChanges() ISRChanges { return c.isrChanges }

// count compares what a committed batch changed of a topic.
func (n *ISRChanges) count(before, after *image.Topic, c *Core) {
	for i, was := range before.Partitions {
		switch is := after.Partitions[i]; {
		case was == is || is.Leader != c.Self:
		case len(is.Isr) < len(was.Isr):
			n.Shrinks++
		case len(is.Isr) > len(was.Isr):
			n.Expands++
		}
	}
}
