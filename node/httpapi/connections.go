package httpapi

import (
	"log"
	"net"
	"net/http"
	"strings"
	"sync"
)

// maxConnections keeps HTTP clients from taking the file descriptors that the broker needs.
const maxConnections = 1024

// connectionLimit makes room for a new connection by closing an idle one. If none is idle, it closes the new one.
type connectionLimit struct {
	limit int

	mu   sync.Mutex
	idle map[net.Conn]bool // has an entry for each open connection
}

func newConnectionLimit(limit int) *connectionLimit {
	return &connectionLimit{limit: limit, idle: map[net.Conn]bool{}}
}

func (l *connectionLimit) track(conn net.Conn, state http.ConnState) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch _, open := l.idle[conn]; {
	case state == http.StateClosed || state == http.StateHijacked:
		delete(l.idle, conn)
	case open || state == http.StateNew:
		l.idle[conn] = state == http.StateIdle
	}
	if len(l.idle) <= l.limit {
		return
	}
	for other, idle := range l.idle {
		if idle {
			conn = other
			break
		}
	}
	delete(l.idle, conn)
	go conn.Close() // closing a TLS connection can block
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
