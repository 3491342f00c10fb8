package admin

import (
	"net/http"
	"strings"

	"odradek/internal/base/weborigin"
)

// Console sets the handler for all paths that this package does not serve.
func (s *Server) Console(pages http.Handler) {
	if s != nil {
		s.console.Store(&pages)
	}
}

// Hosts restricts the Host header to loopback names and the allowed names. Use it when the listener is bound to
// loopback.
func (s *Server) Hosts(allowed []string) {
	if s != nil {
		s.hosts.Store(&allowed)
	}
}

func (s *Server) serveConsole(w http.ResponseWriter, r *http.Request) {
	switch pages := s.console.Load(); {
	case pages != nil:
		(*pages).ServeHTTP(w, r)
	// Other clients get the plain text "not ready".
	case !s.ready.Load() && strings.Contains(r.Header.Get("Accept"), "text/html"):
		s.serveStart(w, r)
	case r.URL.Path == "/":
		http.Error(w, "not ready", http.StatusServiceUnavailable)
	default:
		http.NotFound(w, r)
	}
}

// checkHost defends against DNS rebinding, where a web page has its host name resolve to this machine so that the
// browser lets it read responses. Paths that reveal no records or users stay open, because supervisors probe them under
// any host name.
func (s *Server) checkHost(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		hosts := s.hosts.Load()
		if hosts != nil && !isPublicPath(r.URL.Path) && !weborigin.Named(r, *hosts) {
			http.Error(w, "this address accepts only local host names; use localhost or 127.0.0.1, or add the host "+
				"name to console.hosts on the node", http.StatusMisdirectedRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}
