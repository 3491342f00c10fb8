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
	"odradek/node/runtime"
)

// If the node authenticates its clients, unauthenticated remote clients of the admin listener get only liveness,
// readiness, and metrics without names. Topics, groups and profiles require a local connection or authentication.

// Guard configures how remote clients must authenticate. If neither Logins nor Token is set, remote clients can read
// everything except the reason why the node is not ready.
type Guard struct {
	Log    *slog.Logger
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

// withAuthentication authenticates remote clients if the listener is protected.
func (s *Server) withAuthentication(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		auth := s.strangers.Load()
		path := r.URL.Path
		if weborigin.Loopback(r.RemoteAddr) && weborigin.Direct(r) || auth == nil && path != "/readyz" {
			next.ServeHTTP(w, r)
			return
		}
		user, password, given := credentials(r)
		private := strings.HasPrefix(path, "/metrics/") || strings.HasPrefix(path, "/debug/") ||
			!isPublicPath(path) && auth.Token != nil && !s.consoleLogins.Load()
		switch {
		case auth == nil:
			serveReadinessOnly(w, r, next)
		case !isPublicPath(path) && !private: // The console authenticates its own users.
			next.ServeHTTP(w, r)
		case given:
			if status, reason := s.authenticate(auth, r, user, password); status != http.StatusOK {
				reject(w, status, reason)
				return
			}
			next.ServeHTTP(w, r)
		case private:
			reject(w, http.StatusUnauthorized,
				"authentication required: use HTTP basic authentication as a user with DESCRIBE permission on the "+
					"cluster, send a token (as a bearer token or as the password), or connect from the node's own "+
					"machine; without authentication, /metrics returns metrics without names")
		case path == "/metrics":
			serveAnonymousMetrics(w, r, next)
		case path == "/readyz":
			serveReadinessOnly(w, r, next)
		default:
			next.ServeHTTP(w, r)
		}
	})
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
