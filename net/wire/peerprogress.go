package wire

import (
	"math"

	"odradek/core/contract"
)

// The timeouts of a Peer limit silence, not duration: they start again whenever the connection
// makes progress in either direction.

// receivingEveryMs is the shortest time between two reports that a response is arriving.
const receivingEveryMs = 100

// Progress records that the connection moved bytes at the given time, which may be in the past.
func (p *Peer) Progress(at contract.Instant) {
	if p.state == peerOff || at <= p.moved {
		return
	}
	p.moved = at
	if p.state != peerReady {
		p.until = max(p.until, after(at, p.setupMs()))
	}
}

// Reading is Progress for bytes that arrive now. If they belong to a response that has been
// arriving for a while, and the lane reports that, fx gets the report.
func (p *Peer) Reading(now contract.Instant, fx *PeerEffects) {
	p.Progress(now)
	switch {
	case !p.sent || !p.queue[0].reports:
	case p.reported == 0:
		p.reported = now
	case now >= after(p.reported, receivingEveryMs):
		p.reported = now
		fx.Answers = append(fx.Answers, PeerAnswer{Call: p.queue[0].id, Receiving: true})
	}
}

// Cancel ends a call without a response, unless it has ended already. A call that was sent closes the connection, which
// does not count as a failure of the other node.
func (p *Peer) Cancel(now contract.Instant, id contract.CallID, fx *PeerEffects) {
	if p.sent && p.queue[0].id == id {
		p.end(nil, fx)
		p.leave(now, fx)
	}
	p.endQueued(fx, func(c peerCall) bool { return c.id == id })
	p.settle(now, fx)
}

// dueOf returns when a call times out unless the connection makes progress.
func (p *Peer) dueOf(c *peerCall) contract.Instant {
	return after(max(c.began, p.moved), doubled(c.timeoutMs, p.timeouts, p.limits.TimeoutMaxMs))
}

// setupMs is how long a connection that is being set up may be silent.
func (p *Peer) setupMs() int64 {
	return doubled(p.limits.SetupMs, p.setupTimeouts, p.limits.SetupMaxMs)
}

// doubled returns ms doubled n times, but no more than the greater of ms and limit.
func doubled(ms int64, n int, limit int64) int64 {
	return max(ms, min(min(ms, math.MaxInt32)<<min(n, 31), limit))
}
