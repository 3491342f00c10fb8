package httptls

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"sync/atomic"
)

// handshakeRecord is the first byte of a TLS connection. No HTTP request begins with it.
const handshakeRecord = 0x16

// dualListener accepts both TLS and plain connections on one port.
type dualListener struct {
	net.Listener
	config *tls.Config
}

func (l dualListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &dualConn{Conn: conn, config: l.config}, nil
}

// dualConn chooses its protocol in the first Read, so that the server's timeouts and its connection limit also apply to
// a client that sends nothing.
type dualConn struct {
	net.Conn
	config  *tls.Config
	reader  io.Reader                // nil before the first byte
	secured atomic.Pointer[tls.Conn] // nil for plain HTTP
}

func (c *dualConn) Read(p []byte) (int, error) {
	if c.reader == nil {
		first := make([]byte, 1)
		if _, err := io.ReadFull(c.Conn, first); err != nil {
			return 0, err
		}
		c.reader = io.MultiReader(bytes.NewReader(first), c.Conn)
		if first[0] == handshakeRecord {
			secured := tls.Server(rewoundConn{c.Conn, c.reader}, c.config)
			c.reader = secured
			c.secured.Store(secured)
		}
	}
	return c.reader.Read(p)
}

func (c *dualConn) Write(p []byte) (int, error) { return c.current().Write(p) }

func (c *dualConn) Close() error { return c.current().Close() }

// CloseWrite lets net/http deliver an error response before it closes a connection with an unread request body.
func (c *dualConn) CloseWrite() error {
	if conn, ok := c.current().(interface{ CloseWrite() error }); ok {
		return conn.CloseWrite()
	}
	return nil
}

func (c *dualConn) current() net.Conn {
	if secured := c.secured.Load(); secured != nil {
		return secured
	}
	return c.Conn
}

// rewoundConn is a connection whose first byte can be read again.
type rewoundConn struct {
	net.Conn
	reader io.Reader
}

func (c rewoundConn) Read(p []byte) (int, error) { return c.reader.Read(p) }
