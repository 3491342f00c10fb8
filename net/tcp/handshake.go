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

// Security protects the connections of a listener.
type Security struct {
	TLS          *secure.Certificates // nil: none
	Names        security.NameRules   // of users, by their certificates
	Logins       *security.Logins     // nil: nobody logs in
	RefusedAfter time.Duration        // connection.failed.authentication.delay.ms: who guesses passwords waits for each answer

	Groups *security.GroupReader // of certificates; may be nil
}

// handshakeMax bounds a TLS handshake. A load balancer that looks whether a port is open connects
// and says nothing: it must not keep a place for long.
const handshakeMax = 10 * time.Second

// shake does the handshake of t, which lies over nc, and returns who the client is.
func (s *Server) shake(nc net.Conn, t *tls.Conn, by *Security) (who access.Subject, err error) {
	stop := context.AfterFunc(s.stopping, func() { _ = nc.Close() })
	defer stop()
	_ = nc.SetDeadline(time.Now().Add(max(handshakeMax, s.cfg.SetupMax)))
	if err := t.Handshake(); err != nil {
		return who, err
	}
	_ = nc.SetDeadline(time.Time{})
	state := t.ConnectionState()
	// With SASL, the certificate does not identify the user.
	if who.Principal, err = secure.User(&state, by.Names); err == nil && by.Logins == nil {
		who.Groups, err = secure.Groups(&state, who.Principal, by.Groups)
	}
	return who, err
}

// refuseHandshake ends a connection under TLS that has not come about.
func (s *Server) refuseHandshake(l listener, nc net.Conn, p place, err error) {
	_ = nc.Close()
	s.vacate(p)
	s.conns.Done()
	if errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) { // who goes without a word has only looked
		return
	}
	if errors.Is(err, errStopping) || errors.Is(err, errListenerRemoved) {
		return // the client did nothing wrong
	}
	cause, hint := secure.Reason(err)
	s.refusedLogins.Add(1)
	s.lines.write(slog.LevelWarn, kindHandshake, "connection refused: "+cause, "peer", nc.RemoteAddr().String(),
		"listener", l.name, "hint", hint)
}
