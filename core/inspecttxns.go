package core

import (
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/txn"
)

// TransactionsState holds the metrics of the transaction coordinators on a node.
type TransactionsState struct {
	Shards []ShardState // in partition order
	Tally  txn.Tally
}

// InspectTransactions adds up to n transactional IDs to out. Like Inspect, it resumes from a cursor.
func (c *Core) InspectTransactions(p ShardPlace, n int, out *TransactionsState) (next ShardPlace, more bool) {
	led := c.shards.Shards(config.TransactionCoordinator)
	return c.countShards(led, p, &out.Shards, func(m coordinator.Machine, from int) (int, bool) {
		return m.(*txn.Shard).Count(from, &n, &out.Tally)
	})
}
