package join

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/core/security"
	"odradek/internal/base/idle"
	"odradek/internal/base/system"
	"odradek/net/sasl"
	"odradek/net/tcp"
	"odradek/net/wire"
)

// Client holds the settings for querying the brokers of a running cluster.
type Client struct {
	TLS     *tls.Config           // nil for plaintext
	Login   *security.Credentials // nil without SASL
	Timeout time.Duration         // for connecting, and for each response
}

// maxResponseBytes bounds a response. It fits the metadata of a million partitions.
const maxResponseBytes = 100 << 20

// clientID identifies these requests to the brokers.
const clientID = "odradek-doctor"

// errNotServed means that a broker does not support a request.
var errNotServed = errors.New("the broker does not support this request")

// ErrLogin is wrapped by the error that is returned when the broker rejects the credentials.
var ErrLogin = wire.ErrRefused

// brokerConn is a connection to one broker, with one request in flight at a time.
type brokerConn struct {
	conn          net.Conn
	address       string
	timeout       time.Duration
	correlationID int32
	versions      *kmsg.ApiVersionsResponse
}

// connect connects to a broker, negotiates API versions and authenticates.
func (c *Client) connect(ctx context.Context, address string) (*brokerConn, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	conn, err := sasl.Before(c.Login, tcp.Dial)(ctx, address)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", address, explain(err))
	}
	if c.TLS != nil {
		secured := c.TLS.Clone()
		secured.ServerName, _, _ = net.SplitHostPort(address)
		over := tls.Client(conn, secured)
		if err := over.HandshakeContext(ctx); err != nil {
			conn.Close()
			return nil, fmt.Errorf("%s: TLS handshake failed: %w", address, explain(err))
		}
		conn = over
	}
	l := &brokerConn{conn: conn, address: address, timeout: c.Timeout}
	if err := l.handshake(c.Login); err != nil {
		conn.Close()
		return nil, err
	}
	return l, nil
}

func (l *brokerConn) close() { _ = l.conn.Close() }

// apiVersionsVersions are the versions of ApiVersions to try. Version 4 is needed to see features whose minimum level
// is 0.
var apiVersionsVersions = []int16{4, 3}

// handshake fetches the broker's API versions, and authenticates if the client has credentials.
func (l *brokerConn) handshake(login *security.Credentials) error {
	for _, version := range apiVersionsVersions {
		req := kmsg.NewPtrApiVersionsRequest()
		req.Version, req.ClientSoftwareName, req.ClientSoftwareVersion = version, clientID, "1"
		resp, err := l.exchange(req)
		if err != nil {
			return err
		}
		l.versions = resp.(*kmsg.ApiVersionsResponse)
		if errcode.Code(l.versions.ErrorCode) != errcode.UnsupportedVersion {
			break
		}
	}
	if code := errcode.Code(l.versions.ErrorCode); code != errcode.None {
		return fmt.Errorf("%s responded to ApiVersions with %v; check that it is a broker of Kafka 3.3 or later",
			l.address, code)
	}
	var seed [8]byte
	if _, err := rand.Read(seed[:]); err != nil {
		return err
	}
	logins := wire.Logins{By: login, Address: l.address,
		Random: prng.FromNumber(binary.LittleEndian.Uint64(seed[:]), 0)}
	for next := logins.Begin(); next != nil; {
		resp, err := l.exchange(next)
		if err != nil {
			return err
		}
		if next, err = logins.Next(resp); err != nil {
			return fmt.Errorf("%s: %w", l.address, err)
		}
	}
	return nil
}

// request sends a request in the highest version that both sides support.
func (l *brokerConn) request(req kmsg.Request) (kmsg.Response, error) {
	for i := range l.versions.ApiKeys {
		if k := &l.versions.ApiKeys[i]; k.ApiKey == req.Key() {
			version := min(req.MaxVersion(), k.MaxVersion)
			if version < k.MinVersion {
				break
			}
			req.SetVersion(version)
			return l.exchange(req)
		}
	}
	return nil, fmt.Errorf("%s, %v: %w", l.address, api.Key(req.Key()), errNotServed)
}

// exchange sends a request and reads its response.
func (l *brokerConn) exchange(req kmsg.Request) (kmsg.Response, error) {
	fail := func(err error) (kmsg.Response, error) {
		return nil, fmt.Errorf("%s, %v: %w", l.address, api.Key(req.Key()), explain(err))
	}
	l.correlationID++
	if err := l.conn.SetDeadline(time.Now().Add(l.timeout)); err != nil {
		return fail(err)
	}
	if _, err := l.conn.Write(wire.AppendRequest(nil, l.correlationID, clientID, req)); err != nil {
		return fail(err)
	}
	var head [4]byte
	if _, err := io.ReadFull(l.conn, head[:]); err != nil {
		return fail(err)
	}
	size := binary.BigEndian.Uint32(head[:])
	if size > maxResponseBytes {
		return fail(fmt.Errorf("the response has %d bytes, but the limit is %d; check that the address is a broker "+
			"and whether it needs TLS (security.protocol)", size, maxResponseBytes))
	}
	body := idle.Reader{Reader: l.conn, Restart: func() { _ = l.conn.SetDeadline(time.Now().Add(l.timeout)) }}
	frame, err := io.ReadAll(io.LimitReader(body, int64(size))) // The buffer grows only as data arrives.
	if err == nil && len(frame) < int(size) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return fail(err)
	}
	number, resp, err := wire.DecodeResponse(req, frame)
	if err == nil && number != l.correlationID {
		err = errors.New("the response has the correlation ID of another request")
	}
	if err != nil {
		return fail(err)
	}
	return resp, nil
}

// explain replaces a network error with a plain description of why the broker cannot be queried.
func explain(err error) error {
	var timeout net.Error
	var unknown *net.DNSError
	switch {
	case errors.As(err, &unknown):
		return fmt.Errorf("cannot resolve the host name %s", unknown.Name)
	case system.Refused(err):
		return errors.New("connection refused")
	case errors.As(err, &timeout) && timeout.Timeout(), errors.Is(err, context.DeadlineExceeded):
		return errors.New("timed out waiting for a response")
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), system.Reset(err):
		return errors.New("the broker closed the connection; if the listener needs TLS or SASL, pass --config " +
			"client.properties")
	}
	return err
}
