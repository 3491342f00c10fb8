package core

import (
	"odradek/core/coordinator"
	"odradek/core/group"
	"odradek/core/stream"
)

// ExplainPartition describes the state of a replica for the replay debugger. It returns nil if this node has no such
// replica.
func (c *Core) ExplainPartition(id stream.ID) []string {
	if rep, ok := c.replica.Replicas[id]; ok {
		return rep.Explain(c.NowMs())
	}
	return nil
}

// ExplainGroup describes the state of a group that this node coordinates.
func (c *Core) ExplainGroup(id string) (lines []string) {
	in := coordinator.In{Mono: int64(c.Now.Mono), Wall: c.Now.Wall}
	for _, s := range c.Coordinates() {
		lines = append(lines, s.Machine.(*group.Shard).Explain(&in, id)...)
	}
	return lines
}
