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
	"odradek/core/errcode"
	"odradek/core/prng"
	"odradek/core/security"
	"odradek/net/sasl"
	"odradek/net/tcp"
	"odradek/net/wire"
	"odradek/node/system"
)

// Client is how the brokers of a running cluster are asked.
type Client struct {
	TLS     *tls.Config           // nil: plain
	Login   *security.Credentials // nil: none
	Timeout time.Duration         // of a connection, and of each answer
}

// answerMax bounds an answer: the metadata of a million partitions.
const answerMax = 100 << 20

// clientID is how brokers see who asks.
const clientID = "odradek-doctor"

// errNotServed is the error of a request that a broker does not know.
var errNotServed = errors.New("the broker does not support this request")

// ErrLogin is wrapped by the error of a login that the broker refuses.
var ErrLogin = wire.ErrRefused

// link is a connection to one broker, which is asked one thing after the other.
type link struct {
	conn     net.Conn
	address  string
	timeout  time.Duration
	number   int32
	versions *kmsg.ApiVersionsResponse
}

// connect connects to a broker, asks what it serves, and logs in.
func (c *Client) connect(ctx context.Context, address string) (*link, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	conn, err := sasl.Before(c.Login, tcp.Dial)(ctx, address)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", address, plainly(err))
	}
	if c.TLS != nil {
		secured := c.TLS.Clone()
		secured.ServerName, _, _ = net.SplitHostPort(address)
		over := tls.Client(conn, secured)
		if err := over.HandshakeContext(ctx); err != nil {
			conn.Close()
			return nil, fmt.Errorf("%s: TLS handshake failed: %w", address, plainly(err))
		}
		conn = over
	}
	l := &link{conn: conn, address: address, timeout: c.Timeout}
	if err := l.greet(c.Login); err != nil {
		conn.Close()
		return nil, err
	}
	return l, nil
}

func (l *link) close() { _ = l.conn.Close() }

// versionsAsked are those of ApiVersions that are tried, the later one for features that begin at 0.
var versionsAsked = []int16{4, 3}

// greet asks what the broker serves, and logs in where the client has credentials.
func (l *link) greet(login *security.Credentials) error {
	for _, version := range versionsAsked {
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

// ask sends a request in the latest version that both sides have.
func (l *link) ask(req kmsg.Request) (kmsg.Response, error) {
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

// exchange sends a request and reads its answer.
func (l *link) exchange(req kmsg.Request) (kmsg.Response, error) {
	wrong := func(err error) (kmsg.Response, error) {
		return nil, fmt.Errorf("%s, %v: %w", l.address, api.Key(req.Key()), plainly(err))
	}
	l.number++
	if err := l.conn.SetDeadline(time.Now().Add(l.timeout)); err != nil {
		return wrong(err)
	}
	if _, err := l.conn.Write(wire.AppendRequest(nil, l.number, clientID, req)); err != nil {
		return wrong(err)
	}
	var head [4]byte
	if _, err := io.ReadFull(l.conn, head[:]); err != nil {
		return wrong(err)
	}
	size := binary.BigEndian.Uint32(head[:])
	if size > answerMax {
		return wrong(fmt.Errorf("the response has %d bytes, but the limit is %d; check that the address is a broker "+
			"and whether it needs TLS (security.protocol)", size, answerMax))
	}
	frame, err := io.ReadAll(io.LimitReader(l.conn, int64(size))) // memory grows with what comes
	if err == nil && len(frame) < int(size) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return wrong(err)
	}
	number, resp, err := wire.DecodeResponse(req, frame)
	if err == nil && number != l.number {
		err = errors.New("the response has the correlation ID of another request")
	}
	if err != nil {
		return wrong(err)
	}
	return resp, nil
}

// plainly says in plain words why a broker cannot be asked.
func plainly(err error) error {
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
