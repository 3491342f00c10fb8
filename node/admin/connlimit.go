package admin

import (
	"net"
	"net/http"
	"sync"
	"time"
)

// The connection limit of the admin listener is enough for monitoring, probes and a few browsers. The node needs the
// remaining file descriptors for its logs.
const (
	connectionsMax = 48
	idleMax        = 3 * time.Minute // Prometheus scrapes once a minute by default.
)

// connLimiter closes the connection that has been idle longest when a new one exceeds the limit, so that a monitor that
// leaks connections cannot lock others out.
type connLimiter struct {
	mu   sync.Mutex
	open map[net.Conn]time.Time // when each connection became idle, or zero during a request
}

func (p *connLimiter) trackState(c net.Conn, state http.ConnState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch state {
	case http.StateClosed, http.StateHijacked:
		delete(p.open, c)
		return
	case http.StateActive:
		p.open[c] = time.Time{}
		return
	}
	if p.open[c] = time.Now(); state != http.StateNew || len(p.open) <= connectionsMax {
		return
	}
	oldest := c
	for other, since := range p.open { // any order: finds the minimum
		if !since.IsZero() && since.Before(p.open[oldest]) {
			oldest = other
		}
	}
	delete(p.open, oldest)
	_ = oldest.Close()
}
