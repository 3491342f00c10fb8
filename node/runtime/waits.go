package runtime

import (
	"slices"

	"odradek/core/contract"
	"odradek/internal/base/trouble"
)

// startupStatus describes what a node that is not ready yet is waiting for.
func (n *Node) startupStatus() string {
	if !n.recovered.Load() {
		return "the node is starting: recovering its logs"
	}
	if t := n.divergedTrouble(); t != nil {
		return t.Line()
	}
	var unreachable []int32
	voters := n.cfg.Voters()
	if known := n.voters.Load(); known != nil {
		voters = *known
	}
	for _, p := range n.Peers() {
		if p.Lane == contract.LaneQuorum && !p.Up && p.Lost > 0 && slices.Contains(voters, p.Node) {
			unreachable = append(unreachable, int32(p.Node))
		}
	}
	status := trouble.Waits(unreachable, len(voters))
	if len(unreachable) > 0 && n.startedEmpty && n.Image().Offset() < 0 {
		status += "; a new cluster needs all of its controllers"
	}
	return status
}
