package runtime

import (
	"slices"

	"odradek/core/contract"
	"odradek/node/runtime/trouble"
)

// waits describes what a node that is not ready yet is waiting for.
func (n *Node) waits() string {
	if !n.recovered.Load() {
		return "the node is starting: recovering its logs"
	}
	if t := n.diverged(); t != nil {
		return t.Line()
	}
	var silent []int32
	voters := n.cfg.Voters()
	if known := n.voters.Load(); known != nil {
		voters = *known
	}
	for _, p := range n.Peers() {
		if p.Lane == contract.LaneQuorum && !p.Up && p.Lost > 0 && slices.Contains(voters, p.Node) {
			silent = append(silent, int32(p.Node))
		}
	}
	return trouble.Waits(silent, len(voters))
}
