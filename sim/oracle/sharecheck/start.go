package sharecheck

// AddingPartition records that the operator is about to add the last partition of the source topic.
func (c *Checker) AddingPartition() {
	for _, p := range c.partitions {
		if len(p.generations) > 0 {
			c.partition(p.group.ID, c.rules.Partitions-1).addedLate = true
		}
	}
}

// checkFirstStart checks the start offset of a new generation, unless an operator may have chosen it (oracle H4).
func (c *Checker) checkFirstStart(p *partition, start int64) {
	original := !c.rules.AddsPartition || p.source.index < c.rules.Partitions-1
	switch {
	case c.resets[p.group.ID] > 0:
	case p.addedLate && start != 0:
		c.fail("H4", p, "the partition was added to a topic that the group had, but starts at %d, not 0", start)
	case original && start >= 0:
		c.fail("H4", p, "the first subscription starts at %d, which bypasses share.auto.offset.reset", start)
	}
}

// isRepeatedInit reports whether a record repeats the initialization that began the generation.
func (g *generation) isRepeatedInit(r stateRecord) bool {
	switch first := g.versions[0].start; {
	case !r.snapshot:
		return false
	case first < 0:
		return r.start < 0 && g.start >= 0
	default:
		return first == 0 && r.start == 0 && len(r.batches) == 0 && r.created != g.created
	}
}
