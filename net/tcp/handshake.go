package tcp

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"time"

	"odradek/core/access"
	"odradek/core/security"
	"odradek/net/secure"
)

// Security holds the TLS and authentication settings of a listener.
type Security struct {
	TLS    *secure.Certificates // nil without TLS
	Names  security.NameRules   // maps certificate subjects to user names
	Logins *security.Logins     // nil without SASL
	// RefusedAfter is connection.failed.authentication.delay.ms, which slows down password guessing.
	RefusedAfter time.Duration

	Groups *security.GroupReader // reads groups from certificates; may be nil
}

// handshakeTimeout limits a TLS handshake. A load balancer's health check connects and sends nothing, and must not hold
// a connection slot for long.
const handshakeTimeout = 10 * time.Second

// handshake performs the TLS handshake of t, which wraps nc, and returns the client's identity.
func (s *Server) handshake(nc net.Conn, t *tls.Conn, sec *Security) (subject access.Subject, err error) {
	stop := context.AfterFunc(s.stopping, func() { _ = nc.Close() })
	defer stop()
	_ = nc.SetDeadline(time.Now().Add(max(handshakeTimeout, s.cfg.SetupMax)))
	if err := t.Handshake(); err != nil {
		return subject, err
	}
	_ = nc.SetDeadline(time.Time{})
	state := t.ConnectionState()
	// With SASL, the certificate does not identify the user.
	if subject.Principal, err = secure.User(&state, sec.Names); err == nil && sec.Logins == nil {
		subject.Groups, err = secure.Groups(&state, subject.Principal, sec.Groups)
	}
	return subject, err
}

// rejectHandshake closes a connection whose TLS handshake failed.
func (s *Server) rejectHandshake(l listener, nc net.Conn, p place, err error) {
	_ = nc.Close()
	s.vacate(p)
	s.conns.Done()
	// A peer that closes without sending anything is only probing the port.
	if errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) {
		return
	}
	if errors.Is(err, errStopping) || errors.Is(err, errListenerRemoved) {
		return // The client did nothing wrong.
	}
	cause, hint := secure.Reason(err)
	s.refusedLogins.Add(1)
	s.lines.write(slog.LevelWarn, kindHandshake, "connection refused: "+cause, "peer", nc.RemoteAddr().String(),
		"listener", l.name, "hint", hint)
}
