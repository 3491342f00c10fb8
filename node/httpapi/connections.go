package httpapi

import (
	"cmp"
	"context"
	"log"
	"net"
	"net/http"
	"strings"
	"sync"

	"odradek/core/access"
)

// maxConnections keeps HTTP clients from taking the file descriptors that the broker needs.
const maxConnections = 1024

// connectionLimit makes room for a new connection by closing an idle one. If none is idle, it closes the oldest one
// without an admitted request, from the address that has the most of those.
type connectionLimit struct {
	limit int

	mu    sync.Mutex
	open  map[net.Conn]*connection
	count int // of all connections so far
}

type connection struct {
	number   int
	host     string
	idle     bool
	admitted bool // it carries an authenticated request
}

func newConnectionLimit(limit int) *connectionLimit {
	return &connectionLimit{limit: limit, open: map[net.Conn]*connection{}}
}

type connectionKey struct{}

func withConnection(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connectionKey{}, conn)
}

// protect keeps a request's connection open until you call the result.
func (l *connectionLimit) protect(ctx context.Context) (release func()) {
	conn, _ := ctx.Value(connectionKey{}).(net.Conn)
	set := func(admitted bool) {
		l.mu.Lock()
		defer l.mu.Unlock()
		if c := l.open[conn]; c != nil {
			c.admitted = admitted
		}
	}
	set(true)
	return func() { set(false) }
}

func (l *connectionLimit) track(conn net.Conn, state http.ConnState) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch c := l.open[conn]; {
	case state == http.StateClosed || state == http.StateHijacked:
		delete(l.open, conn)
	case state == http.StateNew:
		l.count++
		l.open[conn] = &connection{number: l.count, host: access.Host(conn.RemoteAddr().String())}
	case c != nil:
		c.idle = state == http.StateIdle
	}
	if len(l.open) > l.limit {
		surplus := l.leastNeeded()
		delete(l.open, surplus)
		go surplus.Close() // closing a TLS connection can block
	}
}

// leastNeeded always finds a connection, because the newest one has no admitted request.
func (l *connectionLimit) leastNeeded() (found net.Conn) {
	byHost := map[string]int{}
	for conn, c := range l.open {
		if c.idle {
			return conn
		} else if !c.admitted {
			byHost[c.host]++
		}
	}
	for conn, c := range l.open {
		if best := l.open[found]; !c.admitted &&
			(best == nil || cmp.Or(byHost[c.host]-byHost[best.host], best.number-c.number) > 0) {
			found = conn
		}
	}
	return found
}

// errorLog turns the messages of net/http, such as failed TLS handshakes, into rate-limited log events.
func (e *Endpoint) errorLog() *log.Logger { return log.New(errorWriter{e}, "", 0) }

type errorWriter struct{ endpoint *Endpoint }

func (w errorWriter) Write(line []byte) (int, error) {
	if reason := strings.TrimSpace(string(line)); !strings.HasSuffix(reason, ": EOF") { // a TCP health check
		w.endpoint.options.Log.Warn("http-connection-failed", "listener", w.endpoint.key(), "reason", reason)
	}
	return len(line), nil
}
