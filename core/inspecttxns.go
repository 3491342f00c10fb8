package core

import (
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/txn"
)

// TransactionsState is what operators see of the transactional ids that a node coordinates.
type TransactionsState struct {
	Shards []ShardState // by rising partition
	Tally  txn.Tally
}

// InspectTransactions counts up to n transactional ids into out, and goes on from a place as
// Inspect does.
func (c *Core) InspectTransactions(p ShardPlace, n int, out *TransactionsState) (next ShardPlace, more bool) {
	led := c.shards.Shards(config.TransactionCoordinator)
	return c.countShards(led, p, &out.Shards, func(m coordinator.Machine, from int) (int, bool) {
		return m.(*txn.Shard).Count(from, &n, &out.Tally)
	})
}
