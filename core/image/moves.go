package image

import (
	"slices"

	"odradek/core/record"
)

// Moving reports whether the partition is being reassigned.
func (p *Partition) Moving() bool { return len(p.Adding)+len(p.Removing) > 0 }

// Former returns the replicas from before the reassignment, which a cancellation restores.
func (p *Partition) Former() []record.NodeID { return p.replicasBut(p.Adding) }

// Target returns the replicas that the partition has when the reassignment completes.
func (p *Partition) Target() []record.NodeID { return p.replicasBut(p.Removing) }

func (p *Partition) replicasBut(these []record.NodeID) []record.NodeID {
	return slices.DeleteFunc(slices.Clone(p.Replicas), func(id record.NodeID) bool { return slices.Contains(these, id) })
}

// RemovalsFeature is in the registration of a broker that, as a leader, confirms the removal of replicas.
const RemovalsFeature = "odradek.confirms.removals"

// ConfirmsRemovals reports whether a broker has registered RemovalsFeature.
func (b *Broker) ConfirmsRemovals() bool {
	return slices.ContainsFunc(b.Features, func(f FeatureRange) bool { return f.Name == RemovalsFeature })
}

// Withdrawn returns the added replicas that a later request no longer wants. Until they are removed, they are in both
// Adding and Removing, and so in neither Former nor Target.
func (p *Partition) Withdrawn() []record.NodeID {
	return slices.DeleteFunc(slices.Clone(p.Adding), func(id record.NodeID) bool {
		return !slices.Contains(p.Removing, id)
	})
}

// AwaitsRemoval reports whether a proposal of the current leader may let the controller remove replicas.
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
