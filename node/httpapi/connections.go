package httpapi

import (
	"cmp"
	"context"
	"log"
	"net"
	"net/http"
	"strings"
	"sync"

	"odradek/core/security/access"
)

// maxConnections keeps HTTP clients from taking the file descriptors that the broker needs.
const maxConnections = 1024

// connectionLimit limits the number of open connections. When a new connection exceeds the limit, it closes an idle
// one. If none is idle, it considers the connections that are not serving an authenticated request. It closes the
// oldest of them from the address that has the most.
type connectionLimit struct {
	limit int

	mu    sync.Mutex
	open  map[net.Conn]*connection
	count int // the number of connections accepted so far
}

type connection struct {
	number   int
	host     string
	idle     bool
	admitted bool // the connection is serving an authenticated request
}

func newConnectionLimit(limit int) *connectionLimit {
	return &connectionLimit{limit: limit, open: map[net.Conn]*connection{}}
}

type connectionKey struct{}

func withConnection(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connectionKey{}, conn)
}

// protect keeps a request's connection from being closed by the limit, until you call release.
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
		surplus := l.connectionToClose()
		delete(l.open, surplus)
		go surplus.Close() // closing a TLS connection can block
	}
}

// connectionToClose picks the connection to close when the limit is exceeded. It always finds one, because the newest
// connection is not serving an authenticated request yet.
func (l *connectionLimit) connectionToClose() (found net.Conn) {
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
