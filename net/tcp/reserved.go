package tcp

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"odradek/core/api"
	"odradek/net/wire"
)

// This file reserves connections for other nodes, also on a listener that they share with clients. A connection that
// exceeds a limit is admitted on probation, and stays only if its requests show that it comes from a node.

// peerKind is what a connection's requests have shown about its peer.
type peerKind int32

const (
	fromClient  peerKind = iota
	claimedNode          // has a node's client ID, and has sent only ApiVersions and SASL requests
	fromNode             // the latest request was one that only nodes may send
)

const (
	// maxReservedSockets is enough for eight connections to and from each of 128 nodes.
	maxReservedSockets = 2048
	// probationGrace is how long a silent connection keeps its place on probation while others wait for one.
	probationGrace   = 500 * time.Millisecond
	probationTimeout = 10 * time.Second
	probationPoll    = 2 * time.Millisecond
	// maxClientProbations limits the connections on probation of a listener that nodes do not use.
	maxClientProbations = 256
)

// probation is the state of a connection that a limit would have refused.
type probation struct {
	listener string
	began    time.Time
	kind     kind
	refusal  error
	bytes    int64           // see place
	claimed  atomic.Bool     // see claimedNode
	ended    context.Context // closes the connection, unless it has passed
	end      context.CancelFunc
	pass     func() bool // detaches the connection from ended
}

// errRefused closes a connection whose refusal has been logged.
var errRefused = errors.New("the connection exceeds a limit")

func (c *conn) origin() peerKind { return peerKind(c.peer.Load()) }

// servesNodes reports whether other nodes connect to a listener.
func (s *Server) servesNodes(name string) bool {
	return name == s.cfg.InterBroker || slices.Contains(s.cfg.Inside, name)
}

// reservedSockets returns how many of MaxSockets are not available to clients.
func (s *Server) reservedSockets() int {
	if s.cfg.InterBroker == "" && len(s.cfg.Inside) == 0 {
		return 0
	}
	return min(s.cfg.MaxSockets/8, maxReservedSockets)
}

// freeSockets returns the number of unused descriptors, including the reserved ones. The caller holds mu.
func (s *Server) freeSockets() int {
	if s.cfg.Borrowed == nil {
		return s.cfg.MaxSockets - s.files
	}
	return s.cfg.MaxSockets - s.files - s.cfg.Borrowed()
}

// SocketsExhausted reports whether only reserved descriptors are left.
func (s *Server) SocketsExhausted() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.freeSockets() <= s.reservedSockets()
}

// admitOnProbation gives a refused connection a reserved place. It waits while the listener's places on probation are
// taken, which leaves later connections in the backlog in their order. It fails if nodes have used up the reserve, or
// if the server stops. A listener that nodes do not use never waits, and closes its oldest connection on probation.
func (s *Server) admitOnProbation(l listener, p *place, k kind, refusal error) error {
	quarter := s.reservedSockets() / 4
	keepFree := 0
	if !slices.Contains(s.cfg.Controllers, l.name) {
		keepFree = quarter // replication must not displace the quorum
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.isStopping() {
		waiting := s.probations[l.name]
		forClients := !s.servesNodes(l.name)
		if excess := len(waiting) - max(s.socketsPerKind(), 1); forClients && excess >= 0 {
			waiting[excess].end()
		}
		if forClients || len(waiting) < max(quarter, 1) && s.freeSockets() > keepFree {
			next := &probation{listener: l.name, began: time.Now(), kind: k, refusal: refusal, bytes: p.bytes}
			next.ended, next.end = context.WithTimeout(context.Background(), max(probationTimeout, s.cfg.SetupMax))
			p.inside, p.probation = k != kindConnectionMemory, next
			s.memory.onProbation += p.bytes
			s.probations[l.name] = append(waiting, next)
			s.occupy(*p)
			return nil
		}
		if len(waiting) == 0 {
			return refusal
		}
		for _, other := range waiting {
			if !other.claimed.Load() && time.Since(other.began) > probationGrace {
				other.end()
			}
		}
		s.mu.Unlock()
		s.sleep(probationPoll)
		s.mu.Lock()
	}
	return errStopping
}

// endProbation frees a place on probation. The caller holds mu.
func (s *Server) endProbation(p *probation) {
	p.end()
	s.memory.onProbation -= p.bytes
	s.probations[p.listener] = slices.DeleteFunc(s.probations[p.listener], func(q *probation) bool { return q == p })
}

// watchProbation closes the connection when its probation ends.
func (c *conn) watchProbation() {
	if p := c.probation; p != nil {
		p.pass = context.AfterFunc(p.ended, func() {
			if !c.over() {
				c.logRefusal(p)
				c.close(fault{})
			}
		})
	}
}

func (c *conn) logRefusal(p *probation) {
	c.s.logRefusal(p.kind, p.refusal, c.machine.Info().Peer, c.name)
}

func (s *Server) logRefusal(k kind, refusal error, peer, listener string) {
	s.refusedConns.Add(1)
	if k == kindConnectionMemory {
		s.noteMemoryRefusal()
	}
	s.lines.write(slog.LevelWarn, k, "connection refused: "+refusal.Error(), "peer", peer, "listener", listener)
}

// identify classifies the peer by a decoded request. It returns an error if the connection has failed its probation.
func (c *conn) identify(f wire.Frame, v *wire.Verdict) error {
	peer := fromClient
	switch {
	case v.Request != nil && v.Request.FromNode, c.probation != nil && c.machine.IsProbe(c.s.broker.Env(), f):
		peer = fromNode
	case !isSetup(f.Key):
	case wire.HasNodeClientID(f), c.probation != nil && wire.HasServiceClientID(f):
		peer = claimedNode
	}
	if peer != c.origin() {
		c.peer.Store(int32(peer))
	}
	switch p := c.probation; {
	case p == nil:
	case peer == fromClient && !c.sendsDeadLetters(f) && !c.machine.IsService(c.s.broker.Env(), f):
		c.logRefusal(p)
		return errRefused
	case peer == claimedNode:
		p.claimed.Store(true)
	default:
		c.passProbation()
	}
	return nil
}

func (c *conn) passProbation() {
	p := c.probation
	p.pass()
	c.probation = nil
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	c.s.endProbation(p)
}

// sendsDeadLetters reports whether a broker writes to its dedicated listener, which looks like a client's request.
func (c *conn) sendsDeadLetters(f wire.Frame) bool {
	return f.Key == api.Produce && slices.Contains(c.s.cfg.Inside, c.name) && wire.HasNodeClientID(f)
}

// isSetup reports whether a request belongs to the setup of a connection, which shows nothing about the peer's rights.
func isSetup(key api.Key) bool {
	return key == api.ApiVersions || key == api.SASLHandshake || key == api.SASLAuthenticate
}

// awaitRate applies max.connection.creation.rate on a listener that clients share with nodes. A client's first request
// waits, because a wait in the listener's backlog would also delay nodes. It reports whether to serve the request.
func (c *conn) awaitRate(f wire.Frame) bool {
	claimed := wire.HasNodeClientID(f) || wire.HasServiceClientID(f)
	if claimed && isSetup(f.Key) {
		return true
	}
	c.awaitsRate = false
	if claimed && c.machine.HasNodeRights(c.s.broker.Env()) {
		return true
	}
	defer c.pauseAuthTimeout()()
	select {
	case c.s.rateTurn <- struct{}{}:
		defer func() { <-c.s.rateTurn }()
	case <-c.done:
		return false
	}
	if isSetup(f.Key) && !c.in.Partial() && c.socket.peerClosed() {
		c.s.abandoned.Add(1)
	} else if c.s.keepPace(c.name) {
		return true
	}
	c.close(fault{})
	return false
}
