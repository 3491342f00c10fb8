package wire

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security"
	"odradek/core/security/access"
)

// saslConn is a connection to a SASL listener, together with its client.
type saslConn struct {
	t      *testing.T
	conn   *Conn
	env    *Env
	now    int64
	client Logins
	last   int32
}

// users returns a metadata image in which alice has credentials for both SCRAM mechanisms.
func users(t *testing.T) *image.Image {
	t.Helper()
	d := image.Empty().Draft()
	for _, mechanism := range []string{security.ScramSHA256, security.ScramSHA512} {
		r, err := security.NewCredential("alice", mechanism, "pencil", []byte("salt"), 4096)
		if err != nil {
			t.Fatal(err)
		}
		if err := d.Replay(r); err != nil {
			t.Fatal(err)
		}
	}
	img, err := d.Freeze(image.At{})
	if err != nil {
		t.Fatal(err)
	}
	return img
}

func newSASLConn(t *testing.T, by *security.Credentials, sessionMs string) *saslConn {
	t.Helper()
	entries := []config.Entry{{Key: "listeners", Value: "SASL_PLAINTEXT://:1"}, {Key: "machine.name", Value: "m"}, {Key: "sasl.enabled.mechanisms", Value: "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"},
		{Key: "connections.max.reauth.ms", Value: sessionMs},
		{Key: "sasl.jaas.config", Value: `org.apache.kafka.common.security.plain.PlainLoginModule required ` +
			`user_bob="pen,cil=" user_eve="";`}}
	cfg, err := config.ParseNode(entries)
	if err != nil {
		t.Fatal(err)
	}
	listeners, err := security.Read(cfg, entries)
	if err != nil {
		t.Fatal(err)
	}
	l := &saslConn{t: t, env: &Env{Image: users(t)}, client: Logins{By: by, Random: prng.FromNumber(1, 1)}}
	l.conn = NewConn(Info{Peer: "p", Subject: access.Subject{Principal: access.Anonymous()}, Logins: listeners[0].Logins, Random: prng.FromNumber(2, 2), Now: func() int64 { return l.now }})
	return l
}

// ask sends one request and returns its response, and whether the connection then closes.
func (l *saslConn) ask(req kmsg.Request) (resp kmsg.Response, closes bool, err error) {
	l.t.Helper()
	l.last++
	v, err := l.conn.Frame(l.env, frameOf(l.last, req))
	if err != nil {
		return nil, true, err
	}
	if v.Submit {
		return nil, false, nil
	}
	out, ok := l.conn.Next()
	if !ok || out.Close {
		l.t.Fatalf("no response: %+v", out)
	}
	_, resp, err = DecodeResponse(req, gather(out)[4:])
	if err != nil {
		l.t.Fatal(err)
	}
	after, ends := l.conn.Next()
	return resp, ends && after.Close && after.Login, nil
}

func (l *saslConn) authenticate() error {
	l.t.Helper()
	for req := l.client.Begin(); req != nil; {
		resp, closes, err := l.ask(req)
		if err != nil {
			return err
		}
		if req, err = l.client.Next(resp); err != nil {
			if !closes && errcode.Code(firstCode(resp)) != errcode.IllegalSaslState {
				l.t.Errorf("%v, and the connection stays", err)
			}
			return err
		}
	}
	return nil
}

func firstCode(resp kmsg.Response) int16 {
	if r, ok := resp.(*kmsg.SASLHandshakeResponse); ok {
		return r.ErrorCode
	}
	return resp.(*kmsg.SASLAuthenticateResponse).ErrorCode
}

func someRequest() kmsg.Request {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.Version = 4
	return req
}

// The client authenticates with each mechanism. A wrong password or user gets the same error message.
func TestSASLAuthentication(t *testing.T) {
	for _, c := range []struct {
		by   security.Credentials
		want string // a substring of the expected error
	}{
		{security.Credentials{Mechanism: security.Plain, User: "bob", Password: "pen,cil="}, ""},
		{security.Credentials{Mechanism: security.ScramSHA256, User: "alice", Password: "pencil"}, ""},
		{security.Credentials{Mechanism: security.ScramSHA512, User: "alice", Password: "pencil"}, ""},
		// eve is configured with an empty password.
		{security.Credentials{Mechanism: security.Plain, User: "eve", Password: ""}, "Invalid username or password"},
		{security.Credentials{Mechanism: security.Plain, User: "bob", Password: "pen"}, "Invalid username or password"},
		{security.Credentials{Mechanism: security.Plain, User: "alice", Password: "pencil"}, "Invalid username or password"},
		{security.Credentials{Mechanism: security.ScramSHA512, User: "alice", Password: "pen"}, "invalid credentials with SASL mechanism SCRAM-SHA-512"},
		{security.Credentials{Mechanism: security.ScramSHA256, User: "bob", Password: "pen,cil="}, "invalid credentials with SASL mechanism SCRAM-SHA-256"},
		{security.Credentials{Mechanism: "GSSAPI", User: "bob"}, "mechanisms are PLAIN, SCRAM-SHA-256, SCRAM-SHA-512"},
	} {
		l := newSASLConn(t, &c.by, "0")
		if _, _, err := l.ask(someRequest()); !errors.Is(err, ErrLogin) {
			t.Errorf("served before authentication: %v", err)
		}
		l = newSASLConn(t, &c.by, "0")
		err := l.authenticate()
		if c.want == "" && err != nil || c.want != "" && (!errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s with %s: %v, want %q", c.by.User, c.by.Mechanism, err, c.want)
		}
		if c.want != "" {
			continue
		}
		v, err := l.conn.Frame(l.env, frameOf(99, someRequest()))
		if err != nil || v.Request.Principal != (access.Principal{Type: "User", Name: c.by.User}) {
			t.Errorf("%s is %v, %v", c.by.User, v.Request, err)
		}
	}
}

// A session with a lifetime must be renewed by the same user, or the connection closes. Deleting the user ends it
// immediately.
func TestSASLSessionExpiry(t *testing.T) {
	by := &security.Credentials{Mechanism: security.ScramSHA512, User: "alice", Password: "pencil"}
	l := newSASLConn(t, by, "60000")
	if err := l.authenticate(); err != nil || l.client.SessionMs != 60000 {
		t.Fatal(err, l.client.SessionMs)
	}
	l.now += 54_000_000_000
	if err := l.authenticate(); err != nil {
		t.Fatal(err)
	}
	l.now += 54_000_000_000
	if _, _, err := l.ask(someRequest()); err != nil {
		t.Fatal(err)
	}
	l.conn.head++ // simulates a response to the request
	l.now += 7_000_000_000
	if _, _, err := l.ask(someRequest()); !errors.Is(err, ErrLogin) {
		t.Errorf("served beyond the session: %v", err)
	}

	l = newSASLConn(t, by, "60000")
	if err := l.authenticate(); err != nil {
		t.Fatal(err)
	}
	if err := l.authenticate(); !errors.Is(err, ErrRefused) {
		t.Errorf("two authentications within a second: %v", err)
	}

	l = newSASLConn(t, by, "0")
	if err := l.authenticate(); err != nil {
		t.Fatal(err)
	}
	if err := l.authenticate(); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "ILLEGAL_SASL_STATE") {
		t.Errorf("reauthentication without a session lifetime: %v", err)
	}
	l.env = &Env{Image: image.Empty()}
	if _, _, err := l.ask(someRequest()); !errors.Is(err, ErrLogin) || !strings.Contains(err.Error(), "deleted") {
		t.Errorf("a deleted user: %v", err)
	}
}

// A password change ends the session at the next request. Other metadata changes do not.
func TestPasswordChangeEndsSession(t *testing.T) {
	l := newSASLConn(t, &security.Credentials{Mechanism: security.ScramSHA512, User: "alice", Password: "pencil"}, "0")
	if err := l.authenticate(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		mechanism string
		out       bool
	}{{security.ScramSHA256, false}, {security.ScramSHA512, true}} {
		r, err := security.NewCredential("alice", c.mechanism, "changed", []byte("salt"), 4096)
		if err != nil {
			t.Fatal(err)
		}
		d := l.env.Image.Draft()
		if err := d.Replay(r); err != nil {
			t.Fatal(err)
		}
		img, err := d.Freeze(image.At{})
		if err != nil {
			t.Fatal(err)
		}
		l.env = &Env{Image: img}
		if _, _, err := l.ask(someRequest()); errors.Is(err, ErrLogin) != c.out {
			t.Errorf("after another password for %s: %v", c.mechanism, err)
		}
	}
}

// Out-of-order or malformed SASL messages only fail the authentication.
func TestMalformedSASLMessagesFailAuthentication(t *testing.T) {
	for _, messages := range [][]string{{""}, {"n,,n=alice"}, {"p=tls-unique,,n=alice,r=x"}, {"n,a=bob,n=alice,r=x"}, {"n,,n=alice,r=x,tokenauth=true"}, {"n,,n=alice,r=x", "c=biws,r=x,p=AAAA"},
		{"n,,n=alice,r=x", "r=x"}, {"n,,n=alice,r=x", strings.Repeat(",", 1000)}, {"\x00alice\x00pencil"}} {
		l := newSASLConn(t, nil, "0")
		begin := kmsg.NewPtrSASLHandshakeRequest()
		begin.Version, begin.Mechanism = 1, security.ScramSHA256
		if _, _, err := l.ask(begin); err != nil {
			t.Fatal(err)
		}
		for i, message := range messages {
			req := kmsg.NewPtrSASLAuthenticateRequest()
			req.SASLAuthBytes = []byte(message)
			resp, closes, err := l.ask(req)
			last := i == len(messages)-1
			if err != nil || closes != last || (errcode.Code(firstCode(resp)) == errcode.SaslAuthenticationFailed) != last {
				t.Errorf("%q: closes %t, %+v, %v", messages, closes, resp, err)
			}
		}
	}
	l := newSASLConn(t, nil, "0")
	if _, closes, err := l.ask(kmsg.NewPtrSASLAuthenticateRequest()); err != nil || !closes {
		t.Errorf("SaslAuthenticate without a handshake left the connection open: %v", err)
	}
}
