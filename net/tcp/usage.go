package tcp

// Usage describes the memory that a server uses, and the clients that its limits affect.
type Usage struct {
	Requests, RequestsMax   int64 // bytes, including reservations
	Responses, ResponsesMax int64
	Idle, IdleMax           int64 // bytes of pooled request buffers
	Buffers                 int64 // bytes that connections keep between requests, without the state of TLS

	Connections, ConnectionsMax int64 // estimated bytes of the connections themselves, with the state of TLS

	// The connections that wait for request memory, for a request slot or response memory, and for a TLS handshake.
	AwaitMemory, AwaitSlot, AwaitHandshake int64

	Refused   int64 // connections that exceeded a limit
	Evicted   int64 // connections that held memory without making progress
	Abandoned int64 // connections whose client left while it waited
}

// Usage returns the current usage. It visits every connection.
func (s *Server) Usage() Usage {
	p := s.frames()
	u := Usage{Requests: p.InUse() + p.large.promised.Load(), RequestsMax: p.budget,
		Responses: s.unread.Load(), ResponsesMax: s.cfg.UnreadMax,
		AwaitMemory: int64(p.waiting()), AwaitSlot: int64(s.gates.bulk.waiting() + s.gates.work.waiting()),
		AwaitHandshake: int64(s.gates.handshakes.waiting()),
		Refused:        s.refusedConns.Load(), Evicted: s.evicted.Load(), Abandoned: s.abandoned.Load()}
	s.mu.RLock()
	u.Connections, u.ConnectionsMax = s.memory.bytes, s.cfg.ConnectionMemory
	s.mu.RUnlock()
	p.mu.Lock()
	u.Idle, u.IdleMax = p.idle, p.idleMax
	p.mu.Unlock()
	s.each(func(c *conn) {
		c.mu.Lock()
		defer c.mu.Unlock()
		u.Buffers += int64(c.machine.BufferBytes() + cap(c.gathered) + cap(c.items)*itemBytes)
	})
	return u
}

func (s *Server) frames() *Frames { return s.broker.Frames() }
