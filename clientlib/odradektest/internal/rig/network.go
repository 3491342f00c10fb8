package rig

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
)

// clientNodeID is the node ID used for clients and for the rig itself.
const clientNodeID = 0

var (
	errRefused     = errors.New("connection refused")
	errUnreachable = errors.New("no route to host")
)

// network is an in-memory network. All connections to a node pass through it.
type network struct {
	mu        sync.Mutex
	listeners map[string]*listener
	links     map[*link]bool
	cuts      map[[2]int32]bool
	down      map[int32]bool
	port      int // counter for client port numbers
}

func newNetwork() *network {
	return &network{listeners: map[string]*listener{}, links: map[*link]bool{}, cuts: map[[2]int32]bool{},
		down: map[int32]bool{}}
}

// link is one connection.
type link struct {
	from, to int32
	ends     [2]net.Conn
}

// end is one side of a link. It has TCP addresses, because a node expects them.
type end struct {
	net.Conn
	local, remote net.Addr
	closed        func()
}

func (e *end) LocalAddr() net.Addr  { return e.local }
func (e *end) RemoteAddr() net.Addr { return e.remote }

func (e *end) Close() error {
	e.closed()
	return e.Conn.Close()
}

type listener struct {
	node   int32
	addr   *net.TCPAddr
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (l *listener) Addr() net.Addr { return l.addr }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func loopback(port int) *net.TCPAddr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port} }

// listen opens a listener for a node, and replaces any earlier one at that address.
func (nw *network) listen(node int32, address string) (net.Listener, error) {
	_, service, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	port, err := strconv.Atoi(service)
	if err != nil {
		return nil, err
	}
	l := &listener{node: node, addr: loopback(port), conns: make(chan net.Conn), closed: make(chan struct{})}
	nw.mu.Lock()
	defer nw.mu.Unlock()
	nw.listeners[address] = l
	return l, nil
}

func (nw *network) dial(ctx context.Context, from int32, address string) (net.Conn, error) {
	l, ours, theirs, err := nw.connect(from, address)
	if err == nil {
		select {
		case l.conns <- theirs:
			return ours, nil
		case <-l.closed:
			err = errRefused
		case <-ctx.Done():
			err = ctx.Err()
		}
		_ = ours.Close()
	}
	// Clients retry on errors of this type.
	return nil, &net.OpError{Op: "dial", Net: "tcp", Err: fmt.Errorf("%s: %w", address, err)}
}

// ports is the number of distinct client ports.
const ports = 1 << 15

func (nw *network) connect(from int32, address string) (l *listener, ours, theirs net.Conn, err error) {
	nw.mu.Lock()
	defer nw.mu.Unlock()
	if l = nw.listeners[address]; l == nil || nw.down[l.node] {
		return nil, nil, nil, errRefused
	}
	k := &link{from: from, to: l.node}
	if nw.broken(k) {
		return nil, nil, nil, errUnreachable
	}
	k.ends[0], k.ends[1] = net.Pipe()
	nw.links[k] = true
	nw.port++
	at := loopback(ports + nw.port%ports)
	forget := func() {
		nw.mu.Lock()
		defer nw.mu.Unlock()
		delete(nw.links, k)
	}
	return l, &end{k.ends[0], at, l.addr, forget}, &end{k.ends[1], l.addr, at, forget}, nil
}

func pair(a, b int32) [2]int32 { return [2]int32{min(a, b), max(a, b)} }

func (nw *network) broken(k *link) bool {
	return nw.down[k.from] || nw.down[k.to] || nw.cuts[pair(k.from, k.to)]
}

// change applies a change of connectivity, and closes the connections that it breaks.
func (nw *network) change(do func()) {
	nw.mu.Lock()
	defer nw.mu.Unlock()
	do()
	for k := range nw.links { // any order: independent
		if nw.broken(k) {
			_, _ = k.ends[0].Close(), k.ends[1].Close()
			delete(nw.links, k)
		}
	}
}

func (nw *network) setConnected(node int32, in bool) { nw.change(func() { nw.down[node] = !in }) }
func (nw *network) cut(a, b int32)                   { nw.change(func() { nw.cuts[pair(a, b)] = true }) }
func (nw *network) heal()                            { nw.change(func() { clear(nw.cuts) }) }

func (nw *network) isCut(a, b int32) bool {
	nw.mu.Lock()
	defer nw.mu.Unlock()
	return nw.cuts[pair(a, b)]
}
