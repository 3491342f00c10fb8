package tcp

import (
	"time"

	"odradek/core/security/access"
	"odradek/internal/base/clientstats"
	"odradek/net/wire"
)

// sizeFieldBytes is the length of the field that precedes each frame.
const sizeFieldBytes = 4

// activity is a connection's part of the table of clients (design record 125). The connection's reader changes identity
// and isNode under mu, and may read them without it. counters is always guarded by mu.
type activity struct {
	identity wire.Identity
	isNode   bool // the peer is another node, whose connections are not counted
	counters clientstats.Connection
}

// identifyClient updates the connection's identity after a request is decoded, while its frame is still valid.
func (c *conn) identifyClient(f wire.Frame, v *wire.Verdict, now time.Time) {
	a := &c.activity
	if a.isNode {
		return
	}
	fromNode := v.Request != nil && v.Request.FromNode
	if !fromNode && c.machine.HasIdentity(&a.identity) {
		return
	}
	id := c.machine.Identity()
	client := clientstats.Client{ID: id.ClientID, Host: c.host, Software: id.Software, Version: id.Version}
	if id.Principal != (access.Principal{}) {
		client.Principal = id.Principal.String()
	}
	// A client ID alone proves nothing, because ordinary clients also have IDs such as "1".
	claimsNode := (fromNode || id.Software == wire.PeerSoftware) && wire.HasNodeClientID(f)
	isNode := claimsNode && c.servesNodes && c.machine.HasNodeRights(c.s.broker.Env())
	c.mu.Lock()
	defer c.mu.Unlock()
	a.identity, a.isNode = id, isNode
	a.counters.Identify(client, now)
}

// countRequest counts the bytes of a request. The caller holds mu.
func (c *conn) countRequest(f wire.Frame) {
	if !c.activity.isNode {
		c.s.clients.Count(&c.activity.counters, sizeFieldBytes+len(f.Data), 0)
	}
}

// countResponse counts the bytes of a response, including its ranges of files. The caller holds mu.
func (c *conn) countResponse(pieces []wire.Piece) {
	if c.activity.isNode {
		return
	}
	size := 0
	for i := range pieces {
		size += len(pieces[i].Bytes) + int(pieces[i].Extent.Len)
	}
	c.s.clients.Count(&c.activity.counters, 0, size)
}

// clientCounters returns a copy of the counters. ok is false for a node, and for a peer that has sent no request.
func (c *conn) clientCounters() (counters clientstats.Connection, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.activity.counters, !c.activity.isNode && c.activity.counters.Identified()
}

// retireClient keeps the counters of a connection that the server has forgotten.
func (c *conn) retireClient() {
	if counters, ok := c.clientCounters(); ok {
		c.s.clients.Retire(counters, time.Now())
	}
}

// Clients reports the connected and the recently disconnected clients. It visits every connection.
func (s *Server) Clients() clientstats.Report {
	return s.clients.Report(func(yield func(clientstats.Connection) bool) {
		more := true
		s.each(func(c *conn) {
			if counters, ok := c.clientCounters(); ok && more {
				more = yield(counters)
			}
		})
	}, time.Now())
}
