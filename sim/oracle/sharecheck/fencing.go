package sharecheck

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/sim/mark"
)

// expectFenced records the partitions of a write whose state a later leader has already loaded. That leader would
// deliver the records that the write finishes.
func (c *Checker) expectFenced(proc *process, id requestID, req *kmsg.WriteShareGroupStateRequest) {
	for _, t := range req.Topics {
		for _, w := range t.Partitions {
			p := c.partition(req.GroupID, w.Partition)
			if g := p.current(); c.count(g != nil && w.LeaderEpoch < g.loadedEpoch, mark.ShareDeposedWrite) {
				proc.fenced[id] = append(proc.fenced[id], p)
			}
		}
	}
}

func (c *Checker) checkFenced(proc *process, id requestID, resp *kmsg.WriteShareGroupStateResponse) {
	for _, p := range proc.fenced[id] {
		for _, t := range resp.Topics {
			for _, r := range t.Partitions {
				if r.Partition == p.source.index && r.ErrorCode == 0 {
					c.broken("H2", p, "node %d stored a write of a leader whose successor had already loaded the "+
						"state", proc.node)
				}
			}
		}
	}
	delete(proc.fenced, id)
}
