package image

import (
	"slices"

	"odradek/core/record"
)

// Moving reports whether the partition is being reassigned.
func (p *Partition) Moving() bool { return len(p.Adding)+len(p.Removing) > 0 }

// Former returns the replicas from before the reassignment, which a cancellation restores.
func (p *Partition) Former() []record.NodeID { return p.replicasExcept(p.Adding) }

// Target returns the replicas that the partition has when the reassignment completes.
func (p *Partition) Target() []record.NodeID { return p.replicasExcept(p.Removing) }

func (p *Partition) replicasExcept(these []record.NodeID) []record.NodeID {
	return slices.DeleteFunc(slices.Clone(p.Replicas), func(id record.NodeID) bool { return slices.Contains(these, id) })
}

// RemovalsFeature is registered by a broker that, as a leader, sends an AlterPartition request to confirm that a
// reassignment may remove replicas.
const RemovalsFeature = "odradek.confirms.removals"

// ConfirmsRemovals reports whether a broker has registered RemovalsFeature.
func (b *Broker) ConfirmsRemovals() bool {
	return slices.ContainsFunc(b.Features, func(f FeatureRange) bool { return f.Name == RemovalsFeature })
}

// HoldsRemovalTag is an empty tagged field of a partition in an AlterPartition request. The proposal then only changes
// the ISR, and does not confirm a removal. See design record 136.
const HoldsRemovalTag = 10_136

// LeavesOnly reports whether a pending removal would leave one replica as the only copy of the partition. The replicas
// that are still being added when others are withdrawn do not count, because they may be empty.
func (p *Partition) LeavesOnly(id record.NodeID) bool {
	if len(p.Removing) == 0 {
		return false
	}
	only := []record.NodeID{id}
	return slices.Equal(p.Target(), only) || len(p.Withdrawn()) > 0 && slices.Equal(p.Former(), only)
}

// Withdrawn returns the replicas that a reassignment added, but that are not in the target of a later request. Until
// they are removed, they are in both Adding and Removing, and so in neither Former nor Target.
func (p *Partition) Withdrawn() []record.NodeID {
	return slices.DeleteFunc(slices.Clone(p.Adding), func(id record.NodeID) bool {
		return !slices.Contains(p.Removing, id)
	})
}

// AwaitsRemoval reports whether the controller may be waiting for an AlterPartition request from the current leader
// before it removes replicas.
func (p *Partition) AwaitsRemoval() bool {
	if len(p.Removing) == 0 || p.Leader == record.NoNode {
		return false
	}
	if withdrawn := p.Withdrawn(); len(withdrawn) > 0 {
		return !slices.Contains(withdrawn, p.Leader)
	}
	behind := func(id record.NodeID) bool { return !slices.Contains(p.Isr, id) }
	return !slices.Contains(p.Removing, p.Leader) && !slices.ContainsFunc(p.Adding, behind)
}
