package quorum

import "slices"

// discoverMs is how long an observer waits for one node before it also asks the next.
const discoverMs = 100

// discover asks the next of some nodes who leads. A former leader may be frozen, so the observer
// does not wait for one response before it asks another node. Each node has one request at most.
func (q *Quorum) discover(now int64, nodes []Call, f *Facts) {
	q.pull.retry = now + discoverMs*1_000_000
	idle := slices.DeleteFunc(nodes, func(n Call) bool {
		return slices.ContainsFunc(q.probes, func(c Call) bool { return c.To == n.To })
	})
	if len(idle) > 0 {
		to := idle[q.asked%len(idle)].To
		q.probes = append(q.probes, Call{To: to, Body: q.askWhoLeads(idle, f)})
	}
}

// endProbe forgets a call that has ended, if discover made it.
func (q *Quorum) endProbe(call Call) {
	q.probes = slices.DeleteFunc(q.probes, func(c Call) bool { return c.Body == call.Body })
}
