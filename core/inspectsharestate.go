package core

import (
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/share/sharecoordinator"
)

// ShareCoordinatorState holds the metrics of the share coordinators on a node.
type ShareCoordinatorState struct {
	Shards     []ShardState // in partition order
	Partitions int64        // share partitions with stored state
	Writes     int64        // records written since the node started
}

// InspectShareCoordinators returns the metrics of the share coordinators. It takes constant time for each shard.
func (c *Core) InspectShareCoordinators() (out ShareCoordinatorState) {
	led := c.shards.Shards(config.ShareCoordinator)
	c.countShards(led, ShardPlace{}, &out.Shards, func(m coordinator.Machine, _ int) (int, bool) {
		out.Partitions += int64(m.(*sharecoordinator.Shard).Len())
		return 0, false
	})
	out.Writes = c.shards.ShareStateWrites()
	return out
}

// CoordinatesShares is like Coordinates, but returns the coordinators of the __share_group_state partitions.
func (c *Core) CoordinatesShares() []Coordinated { return c.coordinated(config.ShareCoordinator) }
