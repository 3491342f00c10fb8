package tcp

import (
	"log/slog"
	"net"
	"time"

	"odradek/core/contract"
	"odradek/core/quota"
	"odradek/net/wire"
)

// Quotas counts what only sockets and clocks know.
type Quotas interface {
	// Worked counts the time that a request has taken since it began.
	Worked(t *quota.Table, r *contract.Request, began time.Time)
	// Connects counts a new connection. One that is to be closed is held for a time first; 0: it is taken.
	Connects(host string) (hold time.Duration)
}

// decode is the machine's Decode, or DecodeLight, with its time counted where anybody has a quota of that.
func (c *conn) decode(f wire.Frame, light bool) (v wire.Verdict, later bool, err error) {
	env := c.s.broker.Env()
	var began time.Time
	if env != nil && env.Quotas.Has(quota.Request) {
		began = time.Now()
	}
	if light {
		v, later, err = c.machine.DecodeLight(env, f)
	} else {
		v, err = c.machine.Decode(env, f)
	}
	if !began.IsZero() && v.Request != nil {
		c.s.cfg.Quotas.Worked(env.Quotas, v.Request, began)
	}
	return v, later, err
}

// heldMax bounds the connections that are held before they are closed.
const heldMax = 200

// overRate closes a connection whose address makes too many, and reports whether it does. Nobody
// else waits for that.
func (s *Server) overRate(l listener, nc net.Conn, p place) bool {
	if p.inside || s.cfg.Quotas == nil {
		return false
	}
	hold := s.cfg.Quotas.Connects(p.host)
	if hold == 0 {
		return false
	}
	s.lines.write(slog.LevelWarn, kindRate, "connection refused: its address is above its connection_creation_rate",
		"peer", nc.RemoteAddr().String(), "listener", l.name, "hint", "to see the quota, run: odradek quota list")
	if s.held.Add(1) > heldMax {
		hold = 0
	}
	time.AfterFunc(hold, func() {
		_ = nc.Close()
		s.held.Add(-1)
	})
	return true
}
