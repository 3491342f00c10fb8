package kubernetes

import (
	"fmt"
	"maps"
	"slices"
)

// nodeUsage describes how the cluster still depends on one node.
type nodeUsage struct {
	replicas   int  // partition replicas, including those that a reassignment adds or removes
	uncordoned bool // the broker is running and can receive new replicas
	voter      bool
}

// scaleDownBlockers returns the reasons why the pods with ordinals in the range [replicas, end) cannot be removed. It
// returns nil if they can.
func scaleDownBlockers(nodes map[int32]nodeUsage, replicas, end int32) (blockers []string) {
	for _, id := range slices.Sorted(maps.Keys(nodes)) {
		if id < replicas || id >= end {
			continue
		}
		d := nodes[id]
		if d.replicas > 0 {
			blockers = append(blockers, fmt.Sprintf("broker %d holds %d partition replicas; run: odradek broker "+
				"drain %[1]d", id, d.replicas))
		} else if d.uncordoned { // it could receive a replica between this check and its removal
			blockers = append(blockers, fmt.Sprintf("broker %d can receive new partitions; run: odradek broker "+
				"drain %[1]d", id))
		}
		if d.voter {
			blockers = append(blockers, fmt.Sprintf("node %d is a voter of the controller quorum; run: odradek "+
				"quorum remove %[1]d", id))
		}
	}
	return blockers
}
