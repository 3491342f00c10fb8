package drill

import (
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// watchIdle sends no requests for a while, and verifies that the healthy nodes exchange only their periodic requests.
// In one case out of twenty, it waits longer than the 30-second timeouts between nodes.
func (d *Drill) watchIdle() {
	d.awaitStable()
	d.sleep(second + d.followerDelay()) // for a second after a leader change, followers poll on purpose
	period := scenario.Pick(&d.rng, second, second, 3*second)
	if d.rng.IntN(20) == 0 {
		period = 35 * second
	}
	links, offset := len(d.w.Links), d.image().Offset()
	requests := make([]int, links)
	for i, ch := range d.w.Links {
		requests[i] = ch.Requests
	}
	work := idleWork{d, period, map[*cluster.Node]map[string]int{}}
	d.watchEffects(work.findRepeatedWork, func() { d.sleep(period) })
	if now := d.image().Offset(); now != offset {
		d.fail("waste", "the metadata log grew from offset %d to %d in %s without a request", offset, now, period)
	}
	limit, attempts := 5+int(period/d.shortestInterval()), map[*cluster.Node]int{}
	for i, ch := range d.w.Links {
		switch {
		case ch.From == nil || d.outage.affects(ch.From):
		case i < links && ch.Requests-requests[i] > limit:
			d.fail("waste", "connection %s to %s carried %d requests in %s on an idle cluster, and the limit is %d",
				ch.Name, ch.Node.Name, ch.Requests-requests[i], period, limit)
		case i >= links:
			if attempts[ch.From]++; attempts[ch.From] > d.connectionLimit(ch.Node, period) {
				d.fail("waste", "%s made %d connection attempts in %s on an idle cluster, the last to %s",
					ch.From.Name, attempts[ch.From], period, ch.Node.Name)
			}
		}
	}
}

// shortestInterval is the least time between two requests on an idle connection between nodes.
func (d *Drill) shortestInterval() Time {
	ms := int64(100)
	for _, n := range d.w.Nodes {
		ms = min(ms, n.Cfg.Replication.HeartbeatMs, int64(n.Cfg.Replication.WaitMs))
	}
	return Time(ms) * millisecond
}

// connectionLimit is how often a node may try to connect while the cluster is idle. Between healthy nodes, it allows
// for connections that are opened on first use. Otherwise it allows two connections that retry with back-off.
func (d *Drill) connectionLimit(to *cluster.Node, period Time) int {
	if d.outage.node != nil || d.outage.affects(to) {
		return 10 + 2*int(period/(200*millisecond))
	}
	return 2
}
