package seeded

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

// Network simulates TCP in memory, with bounded socket buffers, delays, partial reads and resets. Every listener and
// connection has an owner, such as a node or a client.
type Network struct {
	run *Run

	mu        sync.Mutex
	listeners []*listener
	conns     []*Conn // open ends, oldest first
	dials     map[string]int
}

// NewNetwork returns a network without listeners.
func (r *Run) NewNetwork() *Network { return &Network{run: r, dials: map[string]int{}} }

type listener struct {
	nw      *Network
	owner   string
	addr    *net.TCPAddr
	backlog chan *Conn
	closed  chan struct{}
}

// Listen binds an address of the form IP:port.
func (nw *Network) Listen(owner, address string) (net.Listener, error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	l := &listener{nw, owner, net.TCPAddrFromAddrPort(at), make(chan *Conn, 128), make(chan struct{})}
	nw.mu.Lock()
	defer nw.mu.Unlock()
	nw.listeners = append(nw.listeners, l)
	return l, nil
}

func (l *listener) Addr() net.Addr { return l.addr }

func (l *listener) Accept() (net.Conn, error) {
	seam := "accept " + l.addr.String()
	if l.nw.run.IntN(seam, 30) == 0 {
		return nil, syscall.EMFILE
	}
	select {
	case c := <-l.backlog:
		l.nw.run.Delay(seam)
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.nw.mu.Lock()
	at := slices.Index(l.nw.listeners, l)
	if at >= 0 {
		l.nw.listeners = slices.Delete(l.nw.listeners, at, at+1)
		close(l.closed)
	}
	l.nw.mu.Unlock()
	for {
		select {
		case c := <-l.backlog:
			_ = c.Close()
		default:
			return nil
		}
	}
}

// Dial connects to a listener. The result is a *Conn.
func (nw *Network) Dial(ctx context.Context, owner, address string) (net.Conn, error) {
	if nw.run.Delay("dial " + owner + " " + address); ctx.Err() != nil {
		return nil, ctx.Err()
	}
	nw.mu.Lock()
	defer nw.mu.Unlock()
	at := slices.IndexFunc(nw.listeners, func(l *listener) bool { return l.addr.String() == address })
	if at < 0 || len(nw.listeners[at].backlog) == cap(nw.listeners[at].backlog) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	l := nw.listeners[at]
	nw.dials[owner]++
	name := fmt.Sprintf("%s#%d", owner, nw.dials[owner])
	k := &sharedState{window: 4 << 10 << nw.run.IntN(name, 7)}
	k.changed.L = &k.mu
	from := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 32768 + nw.run.IntN(name, 32768)}
	clientEnd := &Conn{sharedState: k, nw: nw, owner: owner, name: name + " client", local: from}
	serverEnd := &Conn{sharedState: k, nw: nw, owner: l.owner, name: name + " server", local: l.addr, peer: clientEnd}
	clientEnd.peer = serverEnd
	nw.conns = append(nw.conns, clientEnd, serverEnd)
	l.backlog <- serverEnd
	return clientEnd, nil
}

// Reset resets each connection of an owner with a probability of one in oneIn.
func (nw *Network) Reset(owner string, oneIn int) {
	nw.mu.Lock()
	defer nw.mu.Unlock()
	for _, c := range nw.conns {
		if c.owner == owner && nw.run.IntN("reset "+owner, oneIn) == 0 {
			c.Reset()
		}
	}
}

// Leaks returns an error that names the listeners and connections that an owner has not closed.
func (nw *Network) Leaks(owner string) error {
	nw.mu.Lock()
	defer nw.mu.Unlock()
	var open []string
	for _, l := range nw.listeners {
		if l.owner == owner {
			open = append(open, "listener "+l.addr.String())
		}
	}
	for _, c := range nw.conns {
		if c.owner == owner {
			open = append(open, c.name)
		}
	}
	if len(open) > 0 {
		return fmt.Errorf("%s has not closed %q", owner, open)
	}
	return nil
}

// sharedState is the state that both ends of a connection share. Its mutex guards both ends.
type sharedState struct {
	mu      sync.Mutex
	changed sync.Cond
	window  int // unread bytes per direction at which Write blocks
	reset   bool
}

// Conn is one end of a connection.
type Conn struct {
	*sharedState
	nw          *Network
	owner, name string
	local       net.Addr
	peer        *Conn

	unread                      []byte
	closed                      bool
	readDeadline, writeDeadline time.Time
}

// failure returns why a call with that deadline cannot proceed. The caller holds mu.
func (c *Conn) failure(deadline time.Time) error {
	switch {
	case c.closed:
		return net.ErrClosed
	case !deadline.IsZero() && !time.Now().Before(deadline):
		return os.ErrDeadlineExceeded
	case c.reset:
		return syscall.ECONNRESET
	}
	return nil
}

// Read returns bytes that have arrived. It sometimes returns fewer than are available, to simulate partial reads.
func (c *Conn) Read(p []byte) (int, error) {
	seam := c.name + " read"
	if c.nw.run.IntN(seam, 6) == 0 {
		p = p[:min(len(p), 1+c.nw.run.IntN(seam, 40))]
	}
	defer c.nw.run.Delay(seam)
	c.mu.Lock()
	defer c.mu.Unlock()
	for ; ; c.changed.Wait() {
		switch err := c.failure(c.readDeadline); {
		case err != nil:
			return 0, err
		case len(c.unread) > 0:
			n := copy(p, c.unread)
			c.unread = c.unread[n:]
			c.changed.Broadcast()
			return n, nil
		case c.peer.closed:
			return 0, io.EOF
		}
	}
}

// Write blocks while the peer's buffer is full.
func (c *Conn) Write(p []byte) (written int, err error) {
	c.nw.run.Delay(c.name + " write")
	c.mu.Lock()
	defer c.mu.Unlock()
	for ; ; c.changed.Wait() {
		if err := c.failure(c.writeDeadline); err != nil {
			return written, err
		}
		if c.peer.closed {
			return written, syscall.EPIPE
		}
		if n := min(len(p)-written, c.window-len(c.peer.unread)); n > 0 {
			c.peer.unread = append(c.peer.unread, p[written:written+n]...)
			written += n
			c.changed.Broadcast()
		}
		if written == len(p) {
			return written, nil
		}
	}
}

func (c *Conn) updateAndNotify(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do()
	c.changed.Broadcast()
}

// Reset makes all further reads and writes of both ends fail. Both ends must still be closed.
func (c *Conn) Reset() { c.updateAndNotify(func() { c.reset = true }) }

// Close closes this end. The peer can still read what was written.
func (c *Conn) Close() error {
	c.updateAndNotify(func() { c.closed = true })
	c.nw.mu.Lock()
	defer c.nw.mu.Unlock()
	c.nw.conns = slices.DeleteFunc(c.nw.conns, func(o *Conn) bool { return o == c })
	return nil
}

func (c *Conn) setDeadline(field *time.Time, t time.Time) error {
	c.updateAndNotify(func() { *field = t })
	if wait := time.Until(t); wait > 0 {
		time.AfterFunc(wait, func() { c.updateAndNotify(func() {}) })
	}
	return nil
}

// SetDeadline implements net.Conn.
func (c *Conn) SetDeadline(t time.Time) error {
	_ = c.SetReadDeadline(t)
	return c.SetWriteDeadline(t)
}

// SetReadDeadline implements net.Conn.
func (c *Conn) SetReadDeadline(t time.Time) error { return c.setDeadline(&c.readDeadline, t) }

// SetWriteDeadline implements net.Conn.
func (c *Conn) SetWriteDeadline(t time.Time) error { return c.setDeadline(&c.writeDeadline, t) }

// LocalAddr implements net.Conn.
func (c *Conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr implements net.Conn.
func (c *Conn) RemoteAddr() net.Addr { return c.peer.local }

// Disconnected reports whether a Conn returned err because its peer closed or reset it.
func Disconnected(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}
