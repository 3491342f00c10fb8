package tcp

import (
	"context"
	"crypto/rand"
	"log/slog"
	"time"

	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/request"
	"odradek/net/loglimit"
)

// authTimeout is how long a client may take to authenticate.
const authTimeout = 30 * time.Second

// processStart is the origin of the times that now returns.
var processStart = time.Now()

func now() int64 { return int64(time.Since(processStart)) }

func wall() record.UnixMillis { return record.UnixMillis(time.Now().UnixMilli()) }

func newRandom() prng.Source {
	var seed [32]byte
	if _, err := rand.Read(seed[:]); err != nil {
		panic("cannot read random bytes from the operating system: " + err.Error())
	}
	return prng.New(seed)
}

// awaitAuth limits the size of a client's requests, and the time it may take, until it has authenticated.
func (c *conn) awaitAuth() {
	if c.machine.LoggedIn() {
		return
	}
	c.in.Limit(c.by.Logins.MessageMax, false)
	limit := max(authTimeout, c.s.cfg.SetupMax)
	c.loginDeadline = time.Now().Add(limit)
	c.login = time.AfterFunc(limit, func() {
		c.close(fault{kindLogin, "the client did not authenticate within " + limit.String(),
			"no action is needed if the peer is a TCP health check"})
	})
}

// pauseAuthTimeout stops the clock while the server makes the client wait, until resume is called.
func (c *conn) pauseAuthTimeout() (resume func()) {
	if c.login == nil || !c.login.Stop() {
		return func() {}
	}
	left := time.Until(c.loginDeadline)
	return func() {
		c.loginDeadline = time.Now().Add(left)
		c.login.Reset(left)
	}
}

func (c *conn) authenticated() {
	c.login.Stop()
	c.login = nil
	c.in.Limit(c.s.cfg.FrameMax, true)
}

// Refusals returns the number of failed authentications and TLS handshakes, and the number of requests that ACLs denied
// in whole or in part.
func (s *Server) Refusals() (logins, requests int64) { return s.refusedLogins.Load(), s.denied.Load() }

// audit writes the audit log. It logs every successful change. Denied requests and failed changes are logged subject to
// rate limiting.
func (s *Server) audit(a *request.Act) {
	args := []any{"user", a.Who.Principal.String(), "host", a.Who.Host, "listener", a.Who.Listener, "request", a.What.String()}
	if len(a.Denied) > 0 {
		s.denied.Add(1)
		s.lines.write(slog.LevelInfo, kindDenied, "refused by the ACLs", append(args, "lacks", a.Denied)...)
	}
	if !a.Changes {
		return
	}
	outcome := "done"
	if a.Unknown {
		outcome = "unknown"
	} else if a.Code != errcode.None {
		outcome = a.Code.String()
	}
	if args = append(args, "on", a.On); a.More > 0 {
		args = append(args, "more", a.More)
	}
	args = append(args, "outcome", outcome)
	if !a.Done { // Every part failed, or the request had none.
		s.lines.write(slog.LevelInfo, kindFailed, "change", args...)
		return
	}
	s.cfg.Log.Log(loglimit.With(context.Background(), loglimit.Rule{}), slog.LevelInfo, "change", args...)
}
