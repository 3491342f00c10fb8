package clientlib

import (
	"errors"
	"fmt"
	"io"
	"net"
	"sync"

	"odradek/clientlib/proto"
	"odradek/internal/base/system"
)

// conn is one connection: a goroutine that dials and reads, and one that writes.
type conn struct {
	c  *Client
	id proto.LinkID

	mu      sync.Mutex
	wake    sync.Cond
	nc      net.Conn // nil until it is open
	pending [][]byte // to be written; the machine bounds it
	closed  bool
}

func newConn(c *Client, id proto.LinkID) *conn {
	k := &conn{c: c, id: id}
	k.wake.L = &k.mu
	return k
}

// The read buffer of a connection grows from firstReadSize to readSize when responses fill it.
const firstReadSize, readSize = 4 << 10, 256 << 10

const limitHint = "check in the broker's log whether it has reached max.connections or another connection limit"

// closedByBroker also accepts a reset, which a broker sends if it closes a connection with an unread request.
func closedByBroker(err error) bool { return errors.Is(err, io.EOF) || system.Reset(err) }

func (k *conn) run(address string) {
	defer k.c.running.Done()
	nc, err := k.c.dial(k.c.ctx, address)
	if err != nil {
		if closedByBroker(err) {
			err = fmt.Errorf("%w during the TLS handshake: check that the listener uses TLS; otherwise, %s",
				proto.ErrDisconnected, limitHint)
		}
		k.lost(err)
		return
	}
	k.mu.Lock()
	k.nc = nc
	if k.closed {
		nc.Close()
	}
	k.mu.Unlock()
	k.c.running.Add(1)
	go k.drain(nc)
	k.c.step(func(m *proto.Client, now int64) { m.Opened(now, k.id) })
	buf := make([]byte, firstReadSize)
	for answers := 0; ; answers++ {
		n, err := nc.Read(buf)
		if n > 0 {
			k.c.step(func(m *proto.Client, now int64) { m.Received(now, k.id, buf[:n]) })
		}
		if n == len(buf) && n < readSize {
			buf = make([]byte, 4*n)
		}
		if err != nil {
			if closedByBroker(err) {
				err = proto.ErrDisconnected
				if answers <= 1 { // ApiVersions is answered in any case
					err = fmt.Errorf("%w immediately: if the listener requires SASL or TLS, set security.protocol; "+
						"otherwise, %s", proto.ErrDisconnected, limitHint)
				}
			}
			k.lost(err)
			return
		}
	}
}

func (k *conn) lost(err error) {
	k.close()
	k.c.step(func(m *proto.Client, now int64) {
		delete(k.c.conns, k.id)
		m.Lost(now, k.id, err)
	})
}

func (k *conn) write(p []byte) {
	k.mu.Lock()
	k.pending = append(k.pending, p)
	k.mu.Unlock()
	k.wake.Signal()
}

// drain writes what is pending until the connection closes. A failure shows to the reader.
func (k *conn) drain(nc net.Conn) {
	defer k.c.running.Done()
	out := &upload{conn: k, socket: nc}
	for {
		k.mu.Lock()
		for len(k.pending) == 0 && !k.closed {
			k.wake.Wait()
		}
		if k.closed {
			k.mu.Unlock()
			return
		}
		written := k.pending
		k.pending = nil
		k.mu.Unlock()
		if err := out.write(written); err != nil {
			nc.Close()
			return
		}
		k.c.written(written)
	}
}

func (k *conn) close() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.closed {
		return
	}
	k.closed = true
	if k.nc != nil {
		k.nc.Close()
	}
	k.wake.Broadcast()
}
