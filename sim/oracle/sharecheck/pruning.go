package sharecheck

import (
	"fmt"
	"slices"
)

// Unpruned describes a partition of the share state topic that still has records before the oldest snapshot that is
// needed. It returns "" if there is none.
func (c *Checker) Unpruned() string {
	for _, l := range c.logs {
		needed, used := l.End, false
		for _, p := range c.partitions {
			if p.stateLog == l.ID {
				needed, used = min(needed, p.snapshotAt), true
			}
		}
		if used && !slices.Contains(c.sharedLogs, l.ID) && l.start < needed {
			return fmt.Sprintf("%s-%d starts at offset %d, but needs no record below %d; ", l.Topic, l.ID.Partition,
				l.start, needed)
		}
	}
	return ""
}
