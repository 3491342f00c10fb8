package wire

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security"
)

// login is what a connection knows of the logins of its client, where the listener has them:
//
//	new ──SaslHandshake──▶ under way ──SaslAuthenticate──▶ logged in ──SaslHandshake, where sessions end──▶ under way …
//	                           └──refused──▶ the answer leaves, and the connection closes
//
// Until the client has logged in nothing but ApiVersions and these two is served.
type login struct {
	under     *security.Login                  // under way; nil: none is
	mechanism string                           // by which it has logged in; empty: it has not
	since     int64                            // when it last did
	ends      int64                            // when it must have done so again; 0: never
	looked    *image.Image                     // in which its credential was last seen
	by        *image.UserScramCredentialRecord // that credential; nil: the login was not by a user of SCRAM
	token     *image.DelegationTokenRecord     // with which it has logged in; nil: none
}

// ErrLogin is wrapped by the errors of clients that are not served since they have not logged in.
var ErrLogin = errors.New("the client is not authenticated")

// LoggedIn reports whether all requests of the client are served, as far as logins go.
func (c *Conn) LoggedIn() bool { return c.info.Logins == nil || c.login.mechanism != "" }

// again is the least time between two logins of a connection.
const again int64 = 1_000_000_000

// gate refuses what a client may not ask for before it has logged in.
func (c *Conn) gate(env *Env, key api.Key) error {
	l := &c.login
	switch {
	case c.info.Logins == nil || key == api.ApiVersions || key == api.SASLHandshake || key == api.SASLAuthenticate:
		return nil
	case l.mechanism == "" || l.under != nil:
		return ErrLogin
	case l.ends != 0 && c.info.Now() > l.ends:
		return fmt.Errorf(
			"%w: the client did not re-authenticate within connections.max.reauth.ms or before its token expired",
			ErrLogin)
	case l.looked != env.Image && l.token != nil:
		l.looked = env.Image
		now, ok := env.Image.Token(l.token.TokenID)
		if !ok {
			return fmt.Errorf("%w: the client's delegation token has expired or was revoked", ErrLogin)
		}
		left := min(int64(security.Ends(now)-c.info.Wall()), sessionMostMs)
		l.ends = min(l.ends, c.info.Now()+max(left, 0)*1_000_000)
	case l.looked != env.Image && l.by != nil:
		l.looked = env.Image
		switch now, ok := env.Image.ScramCredential(l.by.Name, l.by.Mechanism); {
		case !ok:
			return fmt.Errorf("%w: the client's user %q was deleted", ErrLogin, l.by.Name)
		case !bytes.Equal(now.StoredKey, l.by.StoredKey):
			return fmt.Errorf("%w: the password of user %q has changed", ErrLogin, l.by.Name)
		}
	}
	return nil
}

// decodeLogin answers SaslHandshake and SaslAuthenticate.
func (c *Conn) decodeLogin(env *Env, f Frame, v *Verdict) error {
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

// handshake begins a login. The text says why the connection ends with the answer; empty: it does not.
func (c *Conn) handshake(req *kmsg.SASLHandshakeRequest) (*kmsg.SASLHandshakeResponse, string) {
	resp := req.ResponseKind().(*kmsg.SASLHandshakeResponse)
	l := &c.login
	if c.info.Logins == nil || l.mechanism != "" && l.ends == 0 || l.under != nil {
		resp.ErrorCode = int16(errcode.IllegalSaslState)
		return resp, ""
	}
	resp.SupportedMechanisms = c.info.Logins.Mechanisms
	if l.mechanism != "" && c.info.Now()-l.since < again {
		resp.ErrorCode = int16(errcode.SaslAuthenticationFailed)
		return resp, "the client re-authenticated more than once per second"
	}
	if l.under = c.info.Logins.Begin(req.Mechanism); l.under == nil || l.mechanism != "" && l.mechanism != req.Mechanism {
		l.under = nil
		resp.ErrorCode = int16(errcode.UnsupportedSaslMechanism)
		return resp, fmt.Sprintf("the client requested SASL mechanism %.40q, which is not in sasl.enabled.mechanisms",
			req.Mechanism)
	}
	return resp, ""
}

// authenticate goes on with it.
func (c *Conn) authenticate(env *Env, req *kmsg.SASLAuthenticateRequest) (*kmsg.SASLAuthenticateResponse, string) {
	resp := req.ResponseKind().(*kmsg.SASLAuthenticateResponse)
	l := &c.login
	refuse := func(code errcode.Code, message string) {
		resp.ErrorCode, resp.ErrorMessage = int16(code), &message
	}
	if l.under == nil {
		refuse(errcode.IllegalSaslState, "SaslAuthenticate request received after successful authentication")
		if !c.LoggedIn() {
			return resp, "the client sent SaslAuthenticate without a preceding SaslHandshake"
		}
		return resp, ""
	}
	known := security.Known{Image: env.Image, Delegation: env.Delegation}
	if known.Delegation != nil {
		known.Wall = c.info.Wall()
	}
	answer, done, err := l.under.Next(req.SASLAuthBytes, c.nonce(), known)
	if err == nil && done && l.mechanism != "" && l.under.User != c.subject.Principal.Name {
		err = errors.New("the client tried to re-authenticate as a different user")
	}
	if err != nil {
		refuse(errcode.SaslAuthenticationFailed, security.Refusal(l.under.Mechanism, err))
		return resp, fmt.Sprintf("authentication failed: %v (user %.100q, %s)", err, l.under.User, l.under.Mechanism)
	}
	resp.SASLAuthBytes = answer
	if done {
		resp.SessionLifetimeMillis = c.admit()
	}
	return resp, ""
}

// sessionMostMs keeps the end of a session within 63 bits of nanoseconds.
const sessionMostMs = 1 << 40

// admit ends a login that has succeeded. It returns for how long that holds; 0: for good.
func (c *Conn) admit() (sessionMs int64) {
	l := &c.login
	by := l.under
	was := c.subject
	c.subject.Principal, c.subject.ByToken = access.Principal{Type: "User", Name: by.User}, by.Token() != nil
	if c.subject.Groups = by.Groups; c.subject != was {
		c.rights = rights{} // the cached verdicts and the fetch session depend on the groups
	}
	*l = login{mechanism: by.Mechanism, by: by.Credential(), token: by.Token()}
	if sessionMs = c.info.Logins.SessionMs(l.mechanism); sessionMs == 0 || by.HoldsMs > 0 && by.HoldsMs < sessionMs {
		sessionMs = by.HoldsMs
	}
	if sessionMs = min(sessionMs, sessionMostMs); sessionMs > 0 {
		l.since = c.info.Now()
		l.ends = l.since + sessionMs*1_000_000
	}
	return sessionMs
}
