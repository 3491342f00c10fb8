package admin

import (
	"bytes"
	"errors"
	"log/slog"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"odradek/core/security/access"
	"odradek/internal/base/weborigin"
	"odradek/node/internal/authlimit"
	"odradek/node/internal/httptls"
	"odradek/node/runtime"
)

// If the node authenticates its clients, unauthenticated clients of the admin listener get only liveness, readiness,
// and metrics without names. Topics, groups and profiles require authentication, except from the node's own user.

// Guard configures how remote clients must authenticate. If neither Logins nor Token is set, remote clients can read
// everything except the reason why the node is not ready.
type Guard struct {
	Log    *slog.Logger
	Hosts  []string          // the host names of the listener, for weborigin.Gate
	Logins bool              // accept the credentials of cluster users, once SetAuthenticator has been called
	Token  func(string) bool // if set, validates a token
}

// Protect makes remote clients authenticate as g specifies.
func (s *Server) Protect(g Guard) {
	if g.Logins || g.Token != nil {
		s.strangers.Store(&authenticator{Guard: g})
	}
}

// ConsoleHasLogins declares that the console authenticates its users itself. Otherwise the console requires the token,
// if one is configured.
func (s *Server) ConsoleHasLogins() { s.consoleLogins.Store(true) }

// isPublicPath reports whether unauthenticated clients get a response at a path.
func isPublicPath(path string) bool {
	return path == "/livez" || path == "/healthz" || path == "/readyz" || path == "/metrics"
}

// credentials returns the user name and password of a request, or only its bearer token.
func credentials(r *http.Request) (user, secret string, given bool) {
	if scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "bearer") {
		return "", strings.TrimSpace(token), true
	}
	return r.BasicAuth()
}

// SetAuthenticator sets the function that verifies a user's credentials.
func (s *Server) SetAuthenticator(verifyCredentials func(user, password, host string) error) {
	if s != nil {
		s.visit.Store(&verifyCredentials)
	}
}

// authenticator holds the Guard, and counts recent authentication failures by client address.
type authenticator struct {
	Guard
	failures authlimit.Limiter
}

func (s *authenticator) recordFailure(host, user string, reason error) {
	s.failures.Fail(host, "")
	s.Log.Warn("login refused at admin.listener", "user", user, "host", host, "reason", reason.Error())
}

// trusts reports whether a request gets everything without credentials, because it comes from the node's machine. If
// the listener is protected, it must also come from the node's user.
func (s *Server) trusts(r *http.Request) bool {
	local := weborigin.Loopback(r.RemoteAddr) && weborigin.Direct(r) && s.gate.Admits(r)
	return local && (s.strangers.Load() == nil || weborigin.SameUser(r))
}

// guard checks the host name and the credentials of each request.
func (s *Server) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		auth, path := s.strangers.Load(), r.URL.Path
		if isPublicPath(path) {
			s.servePublic(w, r, auth, next)
			return
		}
		diagnostic := strings.HasPrefix(path, "/metrics/") || strings.HasPrefix(path, "/debug/")
		signsIn := !diagnostic && s.consoleLogins.Load() // the console authenticates its own users
		protected := auth != nil && !signsIn && (diagnostic || auth.Token != nil)
		named := s.gate.Knows(r) || diagnostic && s.gate.Admits(r)
		// The page of another site has no credentials, so a path that requires them can have any host name.
		anyName := s.gate.Exposed && (protected || signsIn)
		switch {
		case !named && !anyName:
			http.Error(w, weborigin.UnknownHost(r), http.StatusMisdirectedRequest)
		case !protected || s.trusts(r):
			next.ServeHTTP(w, r)
		default:
			s.serveAuthenticated(w, r, auth, next)
		}
	})
}

// servePublic serves a probe or /metrics. Supervisors use any host name and no credentials, so such requests get a
// response without details instead of an error.
func (s *Server) servePublic(w http.ResponseWriter, r *http.Request, auth *authenticator, next http.Handler) {
	_, _, given := credentials(r)
	metrics := r.URL.Path == "/metrics"
	open := !metrics && r.URL.Path != "/readyz" // liveness has no details
	if metrics && auth == nil {
		open = s.gate.Admits(r)
	}
	// A scraper must learn that its credentials are refused, but a probe must not fail for that reason.
	verifies := given && auth != nil && (metrics || !s.tls.Refuses(r))
	switch {
	case open || s.trusts(r):
		next.ServeHTTP(w, r)
	case verifies:
		s.serveAuthenticated(w, r, auth, next)
	case metrics:
		serveAnonymousMetrics(w, r, next)
	default:
		serveReadinessOnly(w, r, next)
	}
}

// serveAuthenticated serves a request only if it has valid credentials.
func (s *Server) serveAuthenticated(w http.ResponseWriter, r *http.Request, auth *authenticator, next http.Handler) {
	user, password, given := credentials(r)
	if s.tls.Refuses(r) {
		reject(w, http.StatusForbidden, httptls.Refusal("admin.ssl"))
	} else if !given {
		reject(w, http.StatusUnauthorized,
			"authentication required: use HTTP basic authentication as a user with DESCRIBE permission on the "+
				"cluster, send a token (as a bearer token or as the password), or connect as the node's user on its "+
				"Linux machine; without authentication, /metrics returns metrics without names")
	} else if status, reason := s.authenticate(auth, r, user, password); status != http.StatusOK {
		reject(w, status, reason)
	} else {
		next.ServeHTTP(w, r)
	}
}

// authenticate returns http.StatusOK for valid credentials, and otherwise an error status and the reason.
func (s *Server) authenticate(auth *authenticator, r *http.Request, user, password string) (status int, reason string) {
	verifyCredentials := s.visit.Load()
	host := access.Host(r.RemoteAddr)
	switch {
	case !auth.failures.Allows(host):
		return http.StatusTooManyRequests, "too many failed authentication attempts; try again in a minute"
	case auth.Token != nil && auth.Token(password):
		return http.StatusOK, ""
	case verifyCredentials == nil:
		if auth.Token != nil { // An invalid token counts as a failure even while the node starts.
			auth.recordFailure(host, user, errors.New("invalid token, or the node has not loaded its users yet"))
		}
		return http.StatusServiceUnavailable, "not ready"
	}
	if err := (*verifyCredentials)(user, password, host); err != nil {
		auth.recordFailure(host, user, err)
		if errors.Is(err, runtime.ErrMayNot) {
			return http.StatusForbidden, err.Error()
		}
		return http.StatusUnauthorized, err.Error()
	}
	return http.StatusOK, ""
}

func reject(w http.ResponseWriter, status int, reason string) {
	if status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Basic realm="odradek", charset="UTF-8"`)
	}
	http.Error(w, reason, status)
}

// bufferedResponse holds a response so that it can be filtered.
type bufferedResponse struct {
	header http.Header
	status int
	text   bytes.Buffer
}

func (p *bufferedResponse) Header() http.Header { return p.header }
func (p *bufferedResponse) WriteHeader(status int) {
	if p.status == 0 {
		p.status = status
	}
}
func (p *bufferedResponse) Write(b []byte) (int, error) {
	p.WriteHeader(http.StatusOK)
	return p.text.Write(b)
}

// capture calls next with a request for plain text, and returns the response.
func capture(r *http.Request, next http.Handler) *bufferedResponse {
	clone := r.Clone(r.Context())
	clone.URL.RawQuery = ""
	clone.Header.Del("Accept-Encoding")
	clone.Header.Set("Accept", "text/plain")
	p := &bufferedResponse{header: http.Header{}}
	next.ServeHTTP(p, clone)
	p.WriteHeader(http.StatusOK) // This has no effect if the handler has set a status.
	return p
}

// nodeLabels are the labels that describe only the node. A series with any other label, such as topic, is hidden from
// unauthenticated clients.
var (
	labelPattern = regexp.MustCompile(`[{,]([a-zA-Z_]+)="`)
	nodeLabels   = []string{"area", "current_state", "directory", "gc", "goversion", "kind", "lane", "le", "listener",
		"node", "protocol", "quantile", "request", "revision", "state", "version", "acktype", "cause", "result",
		"pool", "reason"}
)

// serveAnonymousMetrics responds with the series that name no object in the cluster.
func serveAnonymousMetrics(w http.ResponseWriter, r *http.Request, next http.Handler) {
	p := capture(r, next)
	w.Header().Set("Content-Type", p.header.Get("Content-Type"))
	w.WriteHeader(p.status)
	for line := range bytes.Lines(p.text.Bytes()) {
		names := labelPattern.FindAllSubmatch(line, -1)
		revealing := slices.ContainsFunc(names,
			func(m [][]byte) bool { return !slices.Contains(nodeLabels, string(m[1])) })
		if bytes.HasPrefix(line, []byte("#")) || !revealing {
			_, _ = w.Write(line)
		}
	}
}

// serveReadinessOnly responds with whether the node is ready, but not why.
func serveReadinessOnly(w http.ResponseWriter, r *http.Request, next http.Handler) {
	p := capture(r, next)
	first, _, _ := strings.Cut(p.text.String(), "\n")
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(p.status)
	_, _ = w.Write([]byte(first + "\n"))
}
