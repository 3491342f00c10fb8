package tcp

import (
	"log/slog"
	"net"
	"time"

	"odradek/core/contract"
	"odradek/core/security/quota"
	"odradek/net/wire"
)

// Quotas tracks the quotas that the core cannot, because they depend on sockets and real time.
type Quotas interface {
	// Worked charges the time since began to the request's quota.
	Worked(t *quota.Table, r *contract.Request, began time.Time)
	// Connects counts a new connection from host. It returns 0 to accept the connection, or else how long to hold it
	// before closing it.
	Connects(host string) (hold time.Duration)
}

// decode calls Decode or DecodeLight on the connection's state machine. If any request time quota is configured, it
// charges the decoding time.
func (c *conn) decode(f wire.Frame, light bool) (v wire.Verdict, deferred bool, err error) {
	env := c.s.broker.Env()
	var began time.Time
	if env != nil && env.Quotas.Has(quota.Request) {
		began = time.Now()
	}
	if light {
		v, deferred, err = c.machine.DecodeLight(env, f)
	} else {
		v, err = c.machine.Decode(env, f)
	}
	if !began.IsZero() && v.Request != nil {
		c.s.cfg.Quotas.Worked(env.Quotas, v.Request, began)
	}
	if c.pattern == "" && err == nil && !deferred {
		err = c.countClient(f)
	}
	if c.servesNodes && err == nil && !deferred {
		err = c.identify(f, &v)
	}
	return v, deferred, err
}

// maxHeldConnections limits the number of rejected connections that are held open before they are closed.
const maxHeldConnections = 200

// closeIfOverRate closes a connection whose address exceeds its connection rate quota, and reports whether it does. The
// delay before the close does not block other connections.
func (s *Server) closeIfOverRate(l listener, nc net.Conn, p place) bool {
	if p.inside || s.cfg.Quotas == nil {
		return false
	}
	hold := s.cfg.Quotas.Connects(p.host)
	if hold == 0 {
		return false
	}
	s.lines.write(slog.LevelWarn, kindRate, "connection refused: its address is above its connection_creation_rate",
		"peer", nc.RemoteAddr().String(), "listener", l.name, "hint", "to see the quota, run: odradek quota list")
	if s.held.Add(1) > maxHeldConnections {
		hold = 0
	}
	time.AfterFunc(hold, func() {
		_ = nc.Close()
		s.held.Add(-1)
	})
	return true
}
