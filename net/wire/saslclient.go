package wire

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/core/security"
)

// Logins is the client side of the SASL exchanges on one connection. Begin and Next return the next request to send, or
// nil once the client has authenticated.
type Logins struct {
	By        *security.Credentials // nil if the client does not authenticate
	Random    prng.Source
	Address   string // address of the broker, from which its Kerberos principal is derived
	SessionMs int64  // the lifetime of the last session, or 0 if it is unlimited

	exchange *security.ClientLogin
}

// ErrRefused is wrapped by the error for an authentication that the broker rejected. Retrying does not help.
var ErrRefused = errors.New("the broker rejected the authentication")

// Begin starts a SASL exchange.
func (l *Logins) Begin() kmsg.Request {
	if l.By == nil {
		return nil
	}
	l.exchange = l.By.BeginAt(l.Address)
	req := kmsg.NewPtrSASLHandshakeRequest()
	req.Version, req.Mechanism = 1, l.By.Mechanism
	return req
}

// Next continues the exchange with the broker's response.
func (l *Logins) Next(response kmsg.Response) (kmsg.Request, error) {
	var message []byte
	switch resp := response.(type) {
	case *kmsg.SASLHandshakeResponse:
		if code := errcode.Code(resp.ErrorCode); code == errcode.UnsupportedSaslMechanism {
			return nil, fmt.Errorf("%w: the enabled SASL mechanisms are %s, not %s", ErrRefused,
				strings.Join(resp.SupportedMechanisms, ", "), l.By.Mechanism)
		} else if code != errcode.None {
			return nil, fmt.Errorf("%w: %v: check that the broker's listener uses SASL", ErrRefused, code)
		}
	case *kmsg.SASLAuthenticateResponse:
		if code := errcode.Code(resp.ErrorCode); code != errcode.None {
			if resp.ErrorMessage != nil {
				return nil, fmt.Errorf("%w: %s", ErrRefused, *resp.ErrorMessage)
			}
			return nil, fmt.Errorf("%w: %v", ErrRefused, code)
		}
		message, l.SessionMs = resp.SASLAuthBytes, resp.SessionLifetimeMillis
	default:
		return nil, errors.New("unexpected response during SASL authentication")
	}
	var b [18]byte
	l.Random.Bytes(b[:])
	reply, err := l.exchange.Next(message, base64.StdEncoding.EncodeToString(b[:]))
	if errors.Is(err, security.ErrNoToken) || errors.Is(err, security.ErrNoTicket) {
		return nil, err
	}
	if err != nil && l.By.Mechanism == security.GSSAPI {
		return nil, kerberosFailure{err}
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	if reply == nil {
		l.exchange = nil
		return nil, nil
	}
	req := kmsg.NewPtrSASLAuthenticateRequest()
	req.Version, req.SASLAuthBytes = 1, reply
	return req, nil
}

// kerberosFailure is a permanent error like ErrRefused, but it comes from the client or its KDC and not from the
// broker.
type kerberosFailure struct{ error }

func (kerberosFailure) Is(target error) bool { return target == ErrRefused }
