package sharecheck

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/sim/mark"
)

// expectFenced records the partitions for which a write must fail, because a later leader has already loaded their
// state. If the write succeeded, that leader would redeliver the records that the write marks as finished.
func (c *Checker) expectFenced(proc *process, id requestID, req *kmsg.WriteShareGroupStateRequest) {
	for _, t := range req.Topics {
		for _, w := range t.Partitions {
			p := c.partition(req.GroupID, w.Partition)
			if g := p.current(); c.reachIf(g != nil && w.LeaderEpoch < g.loadedEpoch, mark.ShareDeposedWrite) {
				proc.mustFail[id] = append(proc.mustFail[id], p)
			}
		}
	}
}

func (c *Checker) checkFenced(proc *process, id requestID, resp *kmsg.WriteShareGroupStateResponse) {
	for _, p := range proc.mustFail[id] {
		for _, t := range resp.Topics {
			for _, r := range t.Partitions {
				if r.Partition == p.source.index && r.ErrorCode == 0 {
					c.fail("H2", p, "node %d stored a write of a leader whose successor had already loaded the "+
						"state", proc.node)
				}
			}
		}
	}
	delete(proc.mustFail, id)
}
