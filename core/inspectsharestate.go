package core

import (
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/sharestate"
)

// ShareCoordinatorState is what operators see of a node's share coordinators.
type ShareCoordinatorState struct {
	Shards     []ShardState // by rising partition
	Partitions int64        // share partitions with stored state
	Writes     int64        // records written since the node started
}

// InspectShareCoordinators takes constant time for each shard.
func (c *Core) InspectShareCoordinators() (out ShareCoordinatorState) {
	led := c.shards.Shards(config.ShareCoordinator)
	c.countShards(led, ShardPlace{}, &out.Shards, func(m coordinator.Machine, _ int) (int, bool) {
		out.Partitions += int64(m.(*sharestate.Shard).Len())
		return 0, false
	})
	out.Writes = c.shards.ShareStateWrites()
	return out
}

// CoordinatesShares is Coordinates for the partitions of __share_group_state.
func (c *Core) CoordinatesShares() []Coordinated { return c.coordinated(config.ShareCoordinator) }
