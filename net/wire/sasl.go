package wire

import (
	"bytes"
	"errors"
	"fmt"
	"weak"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security"
	"odradek/core/security/access"
)

// saslState is the SASL state of a connection. A client sends SaslHandshake and then one or more SaslAuthenticate
// requests. If sessions expire, it may repeat the exchange to re-authenticate. After a failure, the broker sends the
// response and closes the connection.
//
// Until the client has authenticated, only ApiVersions and these two requests are served.
type saslState struct {
	exchange        *security.Login                  // the exchange in progress, or nil
	mechanism       string                           // empty until the client has authenticated
	authenticatedAt int64                            // the time of the last authentication
	expiresAt       int64                            // the deadline for re-authentication, or 0
	checkedImage    weak.Pointer[image.Image]        // the metadata image in which the credential was last checked
	scramCredential *image.UserScramCredentialRecord // the SCRAM credential of the user, or nil
	token           *image.DelegationTokenRecord     // the delegation token that was used, or nil
}

// ErrLogin is wrapped by the errors for requests from unauthenticated clients.
var ErrLogin = errors.New("the client is not authenticated")

// LoggedIn reports whether the client has authenticated or does not need to.
func (c *Conn) LoggedIn() bool { return c.info.Logins == nil || c.login.mechanism != "" }

// minReauthInterval is the minimum time between two authentications of a connection, in nanoseconds.
const minReauthInterval int64 = 1_000_000_000

// checkSession rejects a request if the client has not authenticated, its session has expired, or its credential has
// changed.
func (c *Conn) checkSession(env *Env, key api.Key) error {
	l := &c.login
	switch {
	case c.info.Logins == nil || key == api.ApiVersions || key == api.SASLHandshake || key == api.SASLAuthenticate:
		return nil
	case l.mechanism == "" || l.exchange != nil:
		return ErrLogin
	case l.expiresAt != 0 && c.info.Now() > l.expiresAt:
		return fmt.Errorf(
			"%w: the client did not re-authenticate within connections.max.reauth.ms or before its token expired",
			ErrLogin)
	case l.checkedImage.Value() != env.Image && l.token != nil:
		l.checkedImage = weak.Make(env.Image)
		now, ok := env.Image.Token(l.token.TokenID)
		if !ok {
			return fmt.Errorf("%w: the client's delegation token has expired or was revoked", ErrLogin)
		}
		remainingMs := min(int64(security.Ends(now)-c.info.Wall()), maxSessionMs)
		l.expiresAt = min(l.expiresAt, c.info.Now()+max(remainingMs, 0)*1_000_000)
	case l.checkedImage.Value() != env.Image && l.scramCredential != nil:
		l.checkedImage = weak.Make(env.Image)
		switch now, ok := env.Image.ScramCredential(l.scramCredential.Name, l.scramCredential.Mechanism); {
		case !ok:
			return fmt.Errorf("%w: the client's user %q was deleted", ErrLogin, l.scramCredential.Name)
		case !bytes.Equal(now.StoredKey, l.scramCredential.StoredKey):
			return fmt.Errorf("%w: the password of user %q has changed", ErrLogin, l.scramCredential.Name)
		}
	}
	return nil
}

// decodeSASL handles SaslHandshake and SaslAuthenticate.
func (c *Conn) decodeSASL(env *Env, f Frame, v *Verdict) error {
	flex := flexible(f.Key, f.Version)
	v.slot.tags = responseTags(f.Key, flex)
	cur := cursor{b: f.Data}
	readHeader(&cur, flex)
	if cur.err != nil {
		return cur.err
	}
	body, err := decodeBody(f.Key, f.Version, cur.b)
	if err != nil {
		return err
	}
	v.slot.done = true
	if req, ok := body.(*kmsg.SASLHandshakeRequest); ok {
		v.slot.reply.Body, v.slot.ends = c.handshake(req)
	} else {
		v.slot.reply.Body, v.slot.ends = c.authenticate(env, body.(*kmsg.SASLAuthenticateRequest))
	}
	v.Refused = v.slot.ends != ""
	return nil
}

// handshake starts a SASL exchange. If the connection must close after the response, it also returns the reason.
func (c *Conn) handshake(req *kmsg.SASLHandshakeRequest) (*kmsg.SASLHandshakeResponse, string) {
	resp := req.ResponseKind().(*kmsg.SASLHandshakeResponse)
	l := &c.login
	if c.info.Logins == nil || l.mechanism != "" && l.expiresAt == 0 || l.exchange != nil {
		resp.ErrorCode = int16(errcode.IllegalSaslState)
		return resp, ""
	}
	resp.SupportedMechanisms = c.info.Logins.Mechanisms
	if l.mechanism != "" && c.info.Now()-l.authenticatedAt < minReauthInterval {
		resp.ErrorCode = int16(errcode.SaslAuthenticationFailed)
		return resp, "the client re-authenticated more than once per second"
	}
	if l.exchange = c.info.Logins.Begin(req.Mechanism); l.exchange == nil ||
		l.mechanism != "" && l.mechanism != req.Mechanism {
		l.exchange = nil
		resp.ErrorCode = int16(errcode.UnsupportedSaslMechanism)
		return resp, fmt.Sprintf("the client requested SASL mechanism %.40q, which is not in sasl.enabled.mechanisms",
			req.Mechanism)
	}
	return resp, ""
}

// authenticate continues a SASL exchange. Its results are like those of handshake.
func (c *Conn) authenticate(env *Env, req *kmsg.SASLAuthenticateRequest) (*kmsg.SASLAuthenticateResponse, string) {
	resp := req.ResponseKind().(*kmsg.SASLAuthenticateResponse)
	l := &c.login
	reject := func(code errcode.Code, message string) {
		resp.ErrorCode, resp.ErrorMessage = int16(code), &message
	}
	if l.exchange == nil {
		reject(errcode.IllegalSaslState, "SaslAuthenticate request received after successful authentication")
		if !c.LoggedIn() {
			return resp, "the client sent SaslAuthenticate without a preceding SaslHandshake"
		}
		return resp, ""
	}
	known := security.Known{Image: env.Image, Delegation: env.Delegation}
	if known.Delegation != nil {
		known.Wall = c.info.Wall()
	}
	answer, done, err := l.exchange.Next(req.SASLAuthBytes, c.nonce(), known)
	if err == nil && done && l.mechanism != "" && l.exchange.User != c.subject.Principal.Name {
		err = errors.New("the client tried to re-authenticate as a different user")
	}
	if err != nil {
		reject(errcode.SaslAuthenticationFailed, security.Refusal(l.exchange.Mechanism, err))
		return resp, fmt.Sprintf("authentication failed: %v (user %.100q, %s)", err, l.exchange.User,
			l.exchange.Mechanism)
	}
	resp.SASLAuthBytes = answer
	if done {
		resp.SessionLifetimeMillis = c.completeAuthentication()
	}
	return resp, ""
}

// maxSessionMs limits the session lifetime, so that its expiration time in nanoseconds fits in an int64.
const maxSessionMs = 1 << 40

// completeAuthentication applies a successful authentication. It returns the session lifetime, or 0 if that is
// unlimited.
func (c *Conn) completeAuthentication() (sessionMs int64) {
	l := &c.login
	exchange := l.exchange
	previous := c.subject
	c.subject.Principal, c.subject.ByToken = access.Principal{Type: "User", Name: exchange.User},
		exchange.Token() != nil
	if c.subject.Groups = exchange.Groups; c.subject != previous {
		c.rights = aclCache{} // the cached verdicts and the fetch session depend on the groups
	}
	*l = saslState{mechanism: exchange.Mechanism, scramCredential: exchange.Credential(), token: exchange.Token()}
	if sessionMs = c.info.Logins.SessionMs(l.mechanism); sessionMs == 0 ||
		exchange.HoldsMs > 0 && exchange.HoldsMs < sessionMs {
		sessionMs = exchange.HoldsMs
	}
	if sessionMs = min(sessionMs, maxSessionMs); sessionMs > 0 {
		l.authenticatedAt = c.info.Now()
		l.expiresAt = l.authenticatedAt + sessionMs*1_000_000
	}
	return sessionMs
}
