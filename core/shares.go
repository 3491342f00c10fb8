package core

import "odradek/core/sharing"

// serveShares passes the Step's changes of replicas to their share partitions.
func (c *Core) serveShares() {
	for _, id := range c.replica.TakeShared() {
		c.sharing.ReplicaChanged(id)
	}
	c.sharing.Work()
}

// The figures of share partitions.
type (
	ShareStats          = sharing.Stats
	SharePartitionState = sharing.PartitionState
)

// ShareStats returns this broker's figures as a leader of share partitions. It is called between Steps.
func (c *Core) ShareStats() ShareStats { return c.sharing.Stats() }

// InspectShares appends up to n share partitions to out, from a position that is 0 at first. It
// returns the next position, or 0 at the end. It is called between Steps.
func (c *Core) InspectShares(from uint64, n int, out []SharePartitionState) ([]SharePartitionState, uint64) {
	return c.sharing.Inspect(from, n, out)
}
