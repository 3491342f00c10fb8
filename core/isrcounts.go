package core

import (
	"odradek/core/image"
)

// ISRChanges counts the ISR shrinks and expansions since startup, in partitions that this node led. Each partition
// change counts once.
type ISRChanges struct{ Shrinks, Expands int64 }

// ISRChanges returns the counts. It is called between Steps.
func (c *Core) ISRChanges() ISRChanges { return c.isrChanges }

// count adds the ISR changes that a committed batch made to a topic.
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
