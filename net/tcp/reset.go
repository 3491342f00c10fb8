package tcp

import "net"

// This file sends clients to other brokers. It ends connections with a TCP reset, because franz-go takes an orderly
// close before the first response for a wrong security setting, and fails its buffered records.

// ResetClients ends the connections of all clients. It waits neither for the core nor for an event loop.
func (s *Server) ResetClients() {
	s.each(func(c *conn) {
		if !c.control && c.origin() == fromClient {
			c.reset()
		}
	})
}

// RejectConnections sets whether the server resets each new connection.
func (s *Server) RejectConnections(reject bool) { s.rejects.Store(reject) }

func (c *conn) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closed {
		c.socket.reset()
		c.closeLocked(fault{})
	}
}

func (st *streamSocket) reset() { resetConn(st.rawConn) }

func resetConn(nc net.Conn) {
	if t, ok := nc.(*net.TCPConn); ok {
		_ = t.SetLinger(0) // after a failure, the close is an orderly one
	}
	_ = nc.Close()
}
