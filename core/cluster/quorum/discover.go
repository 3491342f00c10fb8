package quorum

import "slices"

// discoverMs is how long an observer waits for one node before it also asks the next.
const discoverMs = 100

// discover asks the next of the given nodes for the current leader. A former leader may be unresponsive, so the
// observer does not wait for one response before it asks another node. At most one request to each node is in flight.
func (q *Quorum) discover(now int64, nodes []Call, f *Facts) {
	q.pull.retry = now + discoverMs*1_000_000
	idle := slices.DeleteFunc(nodes, func(n Call) bool {
		return slices.ContainsFunc(q.probes, func(c Call) bool { return c.To == n.To })
	})
	if len(idle) > 0 {
		to := idle[q.asked%len(idle)].To
		q.probes = append(q.probes, Call{To: to, Body: q.discoverLeader(idle, f)})
	}
}

// endProbe removes a completed request from those that discover has in flight.
func (q *Quorum) endProbe(call Call) {
	q.probes = slices.DeleteFunc(q.probes, func(c Call) bool { return c.Body == call.Body })
}

// suspectLeader makes an observer ask the other voters for a newer leader until its own leader responds again. Voters
// notify each other of an election, but they do not notify observers. If a broker waited for its fetch timeout instead,
// its session on the new controller could expire, and the broker would be fenced.
func (q *Quorum) suspectLeader(now int64) {
	if q.role == Follower && !q.mayBeCandidate() && q.pull.askOthersAt == 0 {
		q.pull.askOthersAt = now + discoverMs*1_000_000
	}
}

// DoubtLeader is called when the leader has not responded to a request outside the quorum protocol. It makes an
// observer look for a newer leader.
func (q *Quorum) DoubtLeader(now int64, _ *Facts) { q.suspectLeader(now) }

// maybeQueryOtherVoters asks the next voter for a newer leader, if suspectLeader has scheduled such a request and it is
// due.
func (q *Quorum) maybeQueryOtherVoters(now int64, f *Facts) {
	if q.pull.askOthersAt == 0 || now < q.pull.askOthersAt {
		return
	}
	if q.pull.askOthersAt = 0; !q.follows() || q.mayBeCandidate() {
		return
	}
	if q.Ends.Durable < q.Ends.Log { // the offset in a fetch must be durable
		q.suspectLeader(now)
		return
	}
	voters, _ := q.discoveryTargets()
	retry := q.pull.retry // keep the retry time of the fetch from the leader, which continues in parallel
	q.discover(now, slices.DeleteFunc(voters, func(c Call) bool { return c.To == q.leader }), f)
	q.pull.retry, q.pull.askOthersAt = retry, q.pull.retry
}
