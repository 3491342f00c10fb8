package metrics

import (
	"strconv"
	"strings"

	"odradek/core"
	"odradek/core/group"
)

// groups exports totals for the groups that this node coordinates. No group has its own series. If detail is set, each
// partition of __consumer_offsets has its own series.
func (s *scrape) groups(g *core.GroupsState, detail bool) {
	all := int64(0)
	for state, n := range g.Tally.States {
		all += n
		s.gauge("kafka_coordinator_group_groupmetadatamanager_numgroups"+strings.ToLower(group.State(state).String()),
			"Number of consumer groups in the "+group.State(state).String()+" state that this broker coordinates.", n)
	}
	// Offsets without group metadata count as a group here, so no group is dead.
	s.gauge("kafka_coordinator_group_groupmetadatamanager_numgroupsdead", "Number of consumer groups in the Dead "+
		"state. Always 0, because the coordinator removes such groups immediately.", 0)
	s.gauge("kafka_coordinator_group_groupmetadatamanager_numgroups",
		"Number of consumer groups that this broker coordinates.", all)
	s.gauge("kafka_coordinator_group_groupmetadatamanager_numoffsets",
		"Number of committed offsets (one per group and partition) of the groups that this broker coordinates.",
		g.Tally.Offsets)
	protocols := map[string]int64{"classic": all - g.Tally.Consumers, "consumer": g.Tally.Consumers}
	for protocol, n := range protocols { // any order: Prometheus sorts the series
		s.gauge("kafka_server_group_coordinator_metrics_group_count",
			"Number of consumer groups that this broker coordinates, by rebalance protocol.",
			n, "protocol", protocol)
	}
	s.gauge("odradek_group_members", "Number of members in the consumer groups that this broker coordinates.",
		g.Tally.Members)
	s.counter("kafka_server_group_coordinator_metrics_group_completed_rebalance_count",
		"Consumer group rebalances that this broker has completed.", g.Totals.Rebalances)
	s.counter("kafka_server_group_coordinator_metrics_offset_commit_count",
		"Offsets that consumer groups have committed to this broker.", g.Totals.Committed)
	s.counter("kafka_server_group_coordinator_metrics_offset_expiration_count",
		"Committed offsets that this broker has removed because offsets.retention.minutes elapsed.", g.Totals.Expired)
	s.counter("kafka_server_group_coordinator_metrics_offset_deletion_count",
		"Committed offsets that this broker has deleted at a client's request.", g.Totals.Deleted)
	states, longest := map[string]int64{"loading": 0, "active": 0, "failed": 0}, int64(0)
	for i := range g.Shards {
		shard := &g.Shards[i]
		states[shard.State]++
		longest = max(longest, shard.Load)
		if detail {
			partition := strconv.Itoa(int(shard.Partition))
			s.gauge("odradek_group_partition_state", "Always 1. The state label is the state (loading, active or "+
				"failed) of a __consumer_offsets partition that this broker leads.", 1, "partition", partition, "state",
				shard.State)
			s.gauge("odradek_group_partition_load_time",
				"Time in milliseconds that a __consumer_offsets partition took to load, or has taken so far.",
				shard.Load/1e6, "partition", partition)
		}
	}
	for state, n := range states { // any order: Prometheus sorts the series
		s.gauge("kafka_server_group_coordinator_metrics_num_partitions",
			"Number of __consumer_offsets partitions that this broker leads, by state (loading, active or failed).", n,
			"state", state)
	}
	s.gauge("kafka_server_group_coordinator_metrics_partition_load_time_max",
		"Longest load time in milliseconds among the __consumer_offsets partitions that this broker leads.",
		longest/1e6)
}
