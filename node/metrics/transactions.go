package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/core"
)

// transactions exports the transactional IDs that this node coordinates, and the hanging transactions in the partitions
// that it leads.
func (s *scrape) transactions(t *core.TransactionsState) {
	late := int64(0)
	for id := range s.states { // any order: a sum
		late += flag(s.states[id].Late)
	}
	s.gauge("kafka_server_replicamanager_partitionswithlatetransactionscount", "Number of partitions led by this "+
		"broker with a hanging transaction, which has been open for longer than transaction.max.timeout.ms allows.",
		late)
	oldest := 0.0
	if t.Tally.Oldest > 0 {
		oldest = max(time.Since(time.UnixMilli(int64(t.Tally.Oldest))).Seconds(), 0)
	}
	s.gauge("odradek_transactional_ids", "Number of transactional IDs that this broker coordinates.", t.Tally.IDs)
	s.gauge("odradek_transactions_open", "Number of open transactions that this broker coordinates.", t.Tally.Open)
	s.sample(prometheus.GaugeValue, "odradek_transaction_oldest_seconds",
		"Age in seconds of the oldest open transaction that this broker coordinates. 0 if none is open.", oldest)
	s.gauge("odradek_transactions_ending",
		"Number of transactions that this broker has committed or aborted, and whose markers are not all written yet.",
		t.Tally.Ending)
	s.gauge("odradek_transaction_markers_waiting", "Number of transaction markers that this broker still has to "+
		"write, one for each partition of a committed or aborted transaction.", t.Tally.Markers)
	states, longest := map[string]int64{"loading": 0, "active": 0, "failed": 0}, int64(0)
	for i := range t.Shards {
		states[t.Shards[i].State]++
		longest = max(longest, t.Shards[i].Load)
	}
	for state, n := range states { // any order: Prometheus sorts the series
		s.gauge("odradek_transaction_partitions",
			"Number of __transaction_state partitions that this broker leads, by state (loading, active or failed).", n,
			"state", state)
	}
	s.gauge("kafka_server_transaction_coordinator_metrics_partition_load_time_max",
		"Longest load time in milliseconds among the __transaction_state partitions that this broker leads.",
		longest/1e6)
}
