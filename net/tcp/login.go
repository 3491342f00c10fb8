package tcp

import (
	"context"
	"crypto/rand"
	"log/slog"
	"time"

	"odradek/core/errcode"
	"odradek/core/prng"
	"odradek/core/record"
	"odradek/core/request"
	"odradek/net/loglimit"
)

// loginMax is how long a client may take until it has logged in.
const loginMax = 30 * time.Second

// began is when now counts from.
var began = time.Now()

func now() int64 { return int64(time.Since(began)) }

func wall() record.UnixMillis { return record.UnixMillis(time.Now().UnixMilli()) }

func newRandom() prng.Source {
	var seed [32]byte
	if _, err := rand.Read(seed[:]); err != nil {
		panic("cannot read random bytes from the operating system: " + err.Error())
	}
	return prng.New(seed)
}

// awaitLogin bounds what a client may send, and how long it may take, until it has logged in.
func (c *conn) awaitLogin() {
	if c.machine.LoggedIn() {
		return
	}
	c.in.Limit(c.by.Logins.MessageMax, false)
	limit := max(loginMax, c.s.cfg.SetupMax)
	c.login = time.AfterFunc(limit, func() {
		c.close(fault{kindLogin, "the client did not authenticate within " + limit.String(),
			"no action is needed if the peer is a TCP health check"})
	})
}

func (c *conn) loggedIn() {
	c.login.Stop()
	c.login = nil
	c.in.Limit(c.s.cfg.FrameMax, true)
}

// Refusals counts the logins and TLS handshakes that were refused, and the requests of which the ACLs refused something.
func (s *Server) Refusals() (logins, requests int64) { return s.refusedLogins.Load(), s.denied.Load() }

// audit tells operators who has changed something, each time; and who was refused something or failed, as far as that does not fill the log.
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
	if !a.Done { // every part failed, or the request had none
		s.lines.write(slog.LevelInfo, kindFailed, "change", args...)
		return
	}
	s.cfg.Log.Log(loglimit.With(context.Background(), loglimit.Rule{}), slog.LevelInfo, "change", args...)
}
