package partition

// The controller removes a replica only after the remaining leader has proposed an ISR since the removal became due.
// The proposal proves that the leader's broker is still running. See design record 77.

// needsProposalForRemoval reports whether the controller is waiting for an ISR proposal before it removes a replica.
func (p *Partition) needsProposalForRemoval() bool {
	return p.assigned.Removes && !p.holding && p.answeredIn != p.assigned.PartitionEpoch
}

// ProposalAccepted records the partition epoch in the controller's response to a proposal. If a removal is still
// pending in that epoch, it is blocked for another reason, so no further proposal is needed.
func (p *Partition) ProposalAccepted(partitionEpoch int32) { p.answeredIn = partitionEpoch }

// HoldRemoval sets whether this leader withholds its confirmation. It then proposes an ISR only for other reasons.
func (p *Partition) HoldRemoval(holds bool) { p.holding = holds }
