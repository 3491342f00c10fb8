package admin

import (
	"bytes"
	"errors"
	"log/slog"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"odradek/core/access"
	"odradek/node/internal/authlimit"
	"odradek/node/runtime"
	"odradek/node/weborigin"
)

// Where clients log in to the node, strangers learn here whether it lives and is ready, and its
// numbers without names: topics, groups and profiles are for who is at the machine, or logs in.

// Guard says what strangers must show. With neither they may ask for everything but why the node is
// not ready.
type Guard struct {
	Log    *slog.Logger
	Logins bool              // that of a user; until Admit nobody is one
	Token  func(string) bool // or a token that this takes; nil: there is none
}

// Protect has who comes from another machine show what a guard says.
func (s *Server) Protect(g Guard) {
	if g.Logins || g.Token != nil {
		s.strangers.Store(&strangers{Guard: g})
	}
}

// ConsoleHasLogins says that people log in to the console itself. Else it takes the token, if there is one.
func (s *Server) ConsoleHasLogins() { s.consoleLogins.Store(true) }

// public reports whether strangers get some answer at a path.
func public(path string) bool {
	return path == "/livez" || path == "/healthz" || path == "/readyz" || path == "/metrics"
}

// shown returns what a request shows: a name and a password, or a token alone.
func shown(r *http.Request) (user, secret string, given bool) {
	if scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "bearer") {
		return "", strings.TrimSpace(token), true
	}
	return r.BasicAuth()
}

// Admit sets who judges logins.
func (s *Server) Admit(visit func(user, password, host string) error) {
	if s != nil {
		s.visit.Store(&visit)
	}
}

// strangers are the addresses from which logins were refused lately.
type strangers struct {
	Guard
	failures authlimit.Limiter
}

func (s *strangers) note(host, user string, reason error) {
	s.failures.Fail(host, "")
	s.Log.Warn("login refused at admin.listener", "user", user, "host", host, "reason", reason.Error())
}

// guarded has strangers log in, where the node asks for logins.
func (s *Server) guarded(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		by := s.strangers.Load()
		path := r.URL.Path
		if weborigin.Loopback(r.RemoteAddr) && weborigin.Direct(r) || by == nil && path != "/readyz" {
			next.ServeHTTP(w, r)
			return
		}
		user, password, given := shown(r)
		private := strings.HasPrefix(path, "/metrics/") || strings.HasPrefix(path, "/debug/") ||
			!public(path) && by.Token != nil && !s.consoleLogins.Load()
		switch {
		case by == nil:
			silent(w, r, next)
		case !public(path) && !private: // the console's, which has its own logins
			next.ServeHTTP(w, r)
		case given:
			if status, why := s.judge(by, r, user, password); status != http.StatusOK {
				refuse(w, status, why)
				return
			}
			next.ServeHTTP(w, r)
		case private:
			refuse(w, http.StatusUnauthorized,
				"authentication required: use HTTP basic authentication as a user with DESCRIBE permission on the "+
					"cluster, send a token (as a bearer token or as the password), or connect from the node's own "+
					"machine; without authentication, /metrics returns metrics without names")
		case path == "/metrics":
			nameless(w, r, next)
		case path == "/readyz":
			silent(w, r, next)
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// judge reports whether a login is good; else the status that refuses it, and why.
func (s *Server) judge(by *strangers, r *http.Request, user, password string) (status int, why string) {
	visit := s.visit.Load()
	host := access.Host(r.RemoteAddr)
	switch {
	case !by.failures.Allows(host):
		return http.StatusTooManyRequests, "too many failed authentication attempts; try again in a minute"
	case by.Token != nil && by.Token(password):
		return http.StatusOK, ""
	case visit == nil:
		if by.Token != nil { // a wrong one counts while the node starts, too
			by.note(host, user, errors.New("invalid token, or the node has not loaded its users yet"))
		}
		return http.StatusServiceUnavailable, "not ready"
	}
	if err := (*visit)(user, password, host); err != nil {
		by.note(host, user, err)
		if errors.Is(err, runtime.ErrMayNot) {
			return http.StatusForbidden, err.Error()
		}
		return http.StatusUnauthorized, err.Error()
	}
	return http.StatusOK, ""
}

func refuse(w http.ResponseWriter, status int, why string) {
	if status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Basic realm="odradek", charset="UTF-8"`)
	}
	http.Error(w, why, status)
}

// page keeps an answer, so that parts of it can be left out.
type page struct {
	header http.Header
	status int
	text   bytes.Buffer
}

func (p *page) Header() http.Header { return p.header }
func (p *page) WriteHeader(status int) {
	if p.status == 0 {
		p.status = status
	}
}
func (p *page) Write(b []byte) (int, error) {
	p.WriteHeader(http.StatusOK)
	return p.text.Write(b)
}

// plain has next answer in plain text, and returns the answer.
func plain(r *http.Request, next http.Handler) *page {
	asked := r.Clone(r.Context())
	asked.URL.RawQuery = ""
	asked.Header.Del("Accept-Encoding")
	asked.Header.Set("Accept", "text/plain")
	p := &page{header: http.Header{}}
	next.ServeHTTP(p, asked)
	p.WriteHeader(http.StatusOK) // unless it has written another
	return p
}

// labels that tell of the node alone. What has another one, such as a topic's, is not for
// strangers.
var (
	label     = regexp.MustCompile(`[{,]([a-zA-Z_]+)="`)
	ofTheNode = []string{"area", "current_state", "directory", "gc", "goversion", "kind", "lane", "le", "listener",
		"node", "protocol", "quantile", "request", "revision", "state", "version", "acktype", "cause", "result"}
)

// nameless answers with the metrics that name nothing.
func nameless(w http.ResponseWriter, r *http.Request, next http.Handler) {
	p := plain(r, next)
	w.Header().Set("Content-Type", p.header.Get("Content-Type"))
	w.WriteHeader(p.status)
	for line := range bytes.Lines(p.text.Bytes()) {
		names := label.FindAllSubmatch(line, -1)
		tells := slices.ContainsFunc(names, func(m [][]byte) bool { return !slices.Contains(ofTheNode, string(m[1])) })
		if bytes.HasPrefix(line, []byte("#")) || !tells {
			_, _ = w.Write(line)
		}
	}
}

// silent answers whether the node is ready, and not why.
func silent(w http.ResponseWriter, r *http.Request, next http.Handler) {
	p := plain(r, next)
	first, _, _ := strings.Cut(p.text.String(), "\n")
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(p.status)
	_, _ = w.Write([]byte(first + "\n"))
}
