package wire

import (
	"math"

	"odradek/core/contract"
)

// The timeouts of a Peer are idle timeouts: they restart whenever the connection makes progress in either direction.

// receivingEveryMs is the shortest time between two reports that a response is arriving.
const receivingEveryMs = 100

// Progress records that the connection transferred bytes at the given time, which may be in the past.
func (p *Peer) Progress(at contract.Instant) {
	if p.state == peerOff || at <= p.moved {
		return
	}
	p.moved = at
	if p.state != peerReady {
		p.until = max(p.until, after(at, p.setupMs()))
	}
}

// Reading is like Progress, for bytes that are arriving now. If a response takes a long time to arrive and its request
// has progress reports enabled, Reading adds such a report to fx.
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

// Cancel ends a request without a response, unless it has already ended. If the request was already sent, Cancel closes
// the connection. That does not count as a failure of the other node.
func (p *Peer) Cancel(now contract.Instant, id contract.CallID, fx *PeerEffects) {
	if p.sent && p.queue[0].id == id {
		p.end(nil, fx)
		p.leave(now, fx)
	}
	p.endQueued(fx, func(c peerCall) bool { return c.id == id })
	p.settle(now, fx)
}

// deadlineOf returns the time at which a request times out unless the connection makes progress.
func (p *Peer) deadlineOf(c *peerCall) contract.Instant {
	return after(max(c.began, p.moved), exponentialTimeout(c.timeoutMs, p.timeouts, p.limits.TimeoutMaxMs))
}

// setupMs returns the idle timeout during connection setup.
func (p *Peer) setupMs() int64 {
	return exponentialTimeout(p.limits.SetupMs, p.setupTimeouts, p.limits.SetupMaxMs)
}

// exponentialTimeout returns ms doubled n times, but no more than the greater of ms and limit.
func exponentialTimeout(ms int64, n int, limit int64) int64 {
	return max(ms, min(min(ms, math.MaxInt32)<<min(n, 31), limit))
}
