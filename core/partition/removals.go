package partition

// The controller removes a replica only when a leader that stays has proposed an ISR since the removal became due. That
// proves that its broker still runs. See design record 77.

// owesRemoval reports whether the controller waits for such a proposal.
func (p *Partition) owesRemoval() bool {
	return p.assigned.Removes && p.answeredIn != p.assigned.PartitionEpoch
}

// ProposalAccepted records the partition epoch with which the controller has responded to a proposal. A removal that
// is still pending in that epoch waits for something else.
func (p *Partition) ProposalAccepted(partitionEpoch int32) { p.answeredIn = partitionEpoch }
