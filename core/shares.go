package core

import "odradek/core/roles/shareleader"

// serveShares notifies the share partitions of the replicas that have changed in this Step.
func (c *Core) serveShares() {
	for _, id := range c.replica.TakeShared() {
		c.sharing.ReplicaChanged(id)
	}
	c.sharing.Work()
}

// These types hold the metrics and the state of share partitions.
type (
	ShareStats          = shareleader.Stats
	SharePartitionState = shareleader.PartitionState
)

// ShareStats returns the metrics of the share partitions that this broker leads. It is called between Steps.
func (c *Core) ShareStats() ShareStats { return c.sharing.Stats() }

// InspectShares appends up to n share partitions to out, starting at the cursor from, which is 0 in the first call. It
// returns the next cursor, or 0 at the end. It is called between Steps.
func (c *Core) InspectShares(from uint64, n int, out []SharePartitionState) ([]SharePartitionState, uint64) {
	return c.sharing.Inspect(from, n, out)
}
