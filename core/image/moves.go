package image

import (
	"slices"

	"odradek/core/record"
)

// Moving reports whether a reassignment of a partition is under way.
func (p *Partition) Moving() bool { return len(p.Adding)+len(p.Removing) > 0 }

// Former returns the replicas that a partition had before it began to move, and has after a cancel.
func (p *Partition) Former() []record.NodeID { return p.replicasBut(p.Adding) }

// Target returns the replicas that a partition has when its move ends.
func (p *Partition) Target() []record.NodeID { return p.replicasBut(p.Removing) }

func (p *Partition) replicasBut(these []record.NodeID) []record.NodeID {
	return slices.DeleteFunc(slices.Clone(p.Replicas), func(id record.NodeID) bool { return slices.Contains(these, id) })
}
