package cluster

import (
	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/stream"
)

// checkTruncations saves a log's producer state when the core starts a truncation. When the truncation completes, it
// passes the saved state and the result to the oracle.
func checkTruncations(n *Node, ev *contract.Event) {
	p := n.P
	if before, ok := p.Watched.truncated[ev.Stream]; ok && ev.Kind == contract.EvTruncated {
		delete(p.Watched.truncated, ev.Stream)
		n.Logs.CheckTruncatedProducers(ev.Stream, before, ev.Opened)
	}
	for i := range p.Fx.Disk {
		switch op := &p.Fx.Disk[i]; {
		case op.Kind != contract.DiskTruncate:
		case op.All: // the replica is copied from scratch
			delete(p.Watched.truncated, op.Stream)
		case p.Watched.truncated == nil:
			p.Watched.truncated = map[stream.ID][]producer.Entry{}
			fallthrough
		default:
			p.Watched.truncated[op.Stream] = p.Core.Producers(op.Stream)
		}
	}
}
