package tcp

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"net"
	"slices"
	"time"

	"odradek/core/security"
	"odradek/core/security/access"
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
// a connection slot for long. Kafka's clients wait up to 30 s, which a busy client can need.
const handshakeTimeout = 30 * time.Second

// secure performs the TLS handshake and serves the connection as a stream.
func (s *Server) secure(l listener, nc net.Conn, p place, sec *Security) error {
	transport := newTLSTransport(nc)
	t, err := s.handshake(l, transport, p, sec)
	if err != nil {
		return err
	}
	user, err := subjectOf(t, sec)
	if err != nil {
		return err
	}
	transport.switchWrites(writesHeld)
	return s.serveStream(l, p, &streamSocket{nc: t, rawConn: nc, tls: transport}, user)
}

// handshake performs a TLS handshake. Except on the controller's listeners, the expensive response to the ClientHello
// takes a slot. The wait for it does not count against the client's time.
func (s *Server) handshake(l listener, transport *tlsTransport, p place, sec *Security) (*tls.Conn, error) {
	nc := transport.Conn
	abort := func() { _ = nc.Close() }
	defer context.AfterFunc(s.stopping, abort)()
	if p.probation != nil {
		defer context.AfterFunc(p.probation.ended, abort)()
	}
	timeout := max(handshakeTimeout, s.cfg.SetupMax)
	_ = nc.SetDeadline(time.Now().Add(timeout))
	hello, err := readFirstRecord(nc)
	if err != nil {
		return nil, err
	}
	var refused <-chan struct{}
	if p.probation != nil {
		p.probation.claimed.Store(true) // the peer is not silent, but waits for this node
		refused = p.probation.ended.Done()
	}
	under := &helloConn{Conn: transport, hello: hello}
	defer under.leaveGate()
	if !slices.Contains(s.cfg.Controllers, l.name) {
		var waited bool
		under.leave, waited = s.gates.handshakes.enter(workLease, refused, s.stop)
		if under.leave == nil {
			return nil, errStopping
		}
		if waited && peerClosed(nc) {
			s.abandoned.Add(1)
			return nil, io.EOF
		}
		_ = nc.SetDeadline(time.Now().Add(timeout))
	}
	t := tls.Server(under, sec.TLS.Server())
	err = t.Handshake()
	_ = nc.SetDeadline(time.Time{})
	return t, err
}

// readFirstRecord reads a TLS handshake record. Of anything else, it reads only enough for crypto/tls to reject it.
func readFirstRecord(nc net.Conn) ([]byte, error) {
	const headerBytes, handshakeType, maxPayload = 5, 0x16, 16 << 10
	record := make([]byte, headerBytes)
	_, err := io.ReadFull(nc, record)
	if size := binary.BigEndian.Uint16(record[3:]); err == nil && record[0] == handshakeType && size <= maxPayload {
		record = append(record, make([]byte, size)...)
		_, err = io.ReadFull(nc, record[headerBytes:])
	}
	return record, err
}

// helloConn replays the first record of a connection. It returns the handshake's slot before it waits for the client.
type helloConn struct {
	net.Conn
	hello []byte
	leave func() // nil without a slot
}

func (c *helloConn) Read(p []byte) (int, error) {
	if len(c.hello) == 0 {
		c.leaveGate()
		return c.Conn.Read(p)
	}
	n := copy(p, c.hello)
	c.hello = c.hello[n:]
	return n, nil
}

func (c *helloConn) leaveGate() {
	if c.leave != nil {
		c.leave()
		c.leave, c.hello = nil, nil
	}
}

// subjectOf returns the identity that a TLS handshake has established.
func subjectOf(t *tls.Conn, sec *Security) (subject access.Subject, err error) {
	state := t.ConnectionState()
	// With SASL, the certificate does not identify the user.
	if subject.Principal, err = secure.User(&state, sec.Names); err == nil && sec.Logins == nil {
		subject.Groups, err = secure.Groups(&state, subject.Principal, sec.Groups)
	}
	return subject, err
}

// rejectHandshake closes a connection whose TLS handshake failed.
func (s *Server) rejectHandshake(l listener, nc net.Conn, p place, err error) {
	if q := p.probation; q != nil && q.ended.Err() != nil {
		s.logRefusal(q.kind, q.refusal, nc.RemoteAddr().String(), l.name)
	}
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
