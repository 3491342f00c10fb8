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
		q.probes = append(q.probes, Call{To: to, Body: q.discoverLeader(idle, f)})
	}
}

// endProbe forgets a call that has ended, if discover made it.
func (q *Quorum) endProbe(call Call) {
	q.probes = slices.DeleteFunc(q.probes, func(c Call) bool { return c.Body == call.Body })
}

// doubtLeader makes an observer ask the other voters for a newer leader until its own leader responds again. Voters
// notify each other of an election, but not the observers. A broker that waited for its fetch timeout could miss the
// session timeout of the new controller, and be fenced.
func (q *Quorum) doubtLeader(now int64) {
	if q.role == Follower && !q.mayBeCandidate() && q.pull.askOthersAt == 0 {
		q.pull.askOthersAt = now + discoverMs*1_000_000
	}
}

// DoubtLeader is called when a request of another kind than the quorum's got no response from the leader.
func (q *Quorum) DoubtLeader(now int64, _ *Facts) { q.doubtLeader(now) }

// maybeAskOthers sends the next of those requests.
func (q *Quorum) maybeAskOthers(now int64, f *Facts) {
	if q.pull.askOthersAt == 0 || now < q.pull.askOthersAt {
		return
	}
	if q.pull.askOthersAt = 0; !q.follows() || q.mayBeCandidate() {
		return
	}
	if q.Ends.Durable < q.Ends.Log { // the offset in a fetch must be durable
		q.doubtLeader(now)
		return
	}
	voters, _ := q.discoveryTargets()
	retry := q.pull.retry // of the fetch from the leader, which continues
	q.discover(now, slices.DeleteFunc(voters, func(c Call) bool { return c.To == q.leader }), f)
	q.pull.retry, q.pull.askOthersAt = retry, q.pull.retry
}
