package cluster

import (
	"odradek/core/contract"
	"odradek/sim/oracle/model"
)

// stepCoordinatorModels passes an event of the core to the models of share partitions and transaction timeouts.
func (n *Node) stepCoordinatorModels(ev *contract.Event) {
	p, w := n.P, n.W
	if p.model == nil {
		return
	}
	err := p.model.StepCoordinators(model.CoordinatorStep{Event: ev, Effects: &p.Fx, Core: p.Core.currentCore.Core,
		Shares: w.Shares, Causes: p.did.Causes})
	if err != nil {
		n.failStep(err)
	}
}
