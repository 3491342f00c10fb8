package metrics

import (
	"strings"

	"odradek/core"
	"odradek/core/group"
)

// shareCoordinators reports the share groups and the share state that this broker coordinates.
func (s *scrape) shareCoordinators(g *core.GroupsState, c *core.ShareCoordinatorState) {
	for _, state := range []group.State{group.Empty, group.Stable} {
		s.gauge("kafka_server_group_coordinator_metrics_share_group_count",
			"Number of share groups that this broker coordinates, by state (empty or stable).",
			g.Tally.ShareStates[state], "state", strings.ToLower(state.String()))
	}
	s.gauge("odradek_share_group_members", "Number of members in the share groups that this broker coordinates.",
		g.Tally.ShareMembers)
	s.counter("kafka_server_group_coordinator_metrics_share_group_rebalance_count",
		"Share group rebalances on this broker.", g.Totals.ShareRebalances)
	states, longest := map[string]int64{"loading": 0, "active": 0, "failed": 0}, int64(0)
	for _, shard := range c.Shards {
		states[shard.State]++
		longest = max(longest, shard.Load)
	}
	for state, n := range states { // any order: Prometheus sorts
		s.gauge("kafka_server_share_coordinator_metrics_num_partitions", "Number of __share_group_state partitions "+
			"that this broker leads, by state (loading, active or failed).", n, "state", state)
	}
	s.gauge("kafka_server_share_coordinator_metrics_partition_load_time_max",
		"Longest load time in milliseconds among the __share_group_state partitions that this broker leads.",
		longest/1e6)
	s.counter("kafka_server_share_coordinator_metrics_write_total",
		"Records that this broker has written to __share_group_state.", c.Writes)
	s.gauge("odradek_share_coordinator_partitions",
		"Number of share partitions whose state this broker stores as their share coordinator.", c.Partitions)
}
