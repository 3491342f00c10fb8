package admin

import (
	"net/http"
	"strings"

	"odradek/node/weborigin"
)

// Console sets who answers every path that is not one of this package's.
func (s *Server) Console(pages http.Handler) {
	if s != nil {
		s.console.Store(&pages)
	}
}

// Hosts has browsers ask by a loopback name, or by one of these. It is for a listener of loopback.
func (s *Server) Hosts(allowed []string) {
	if s != nil {
		s.hosts.Store(&allowed)
	}
}

func (s *Server) serveConsole(w http.ResponseWriter, r *http.Request) {
	switch pages := s.console.Load(); {
	case pages != nil:
		(*pages).ServeHTTP(w, r)
	case !s.ready.Load() && strings.Contains(r.Header.Get("Accept"), "text/html"): // programs get two words
		s.serveStart(w, r)
	case r.URL.Path == "/":
		http.Error(w, "not ready", http.StatusServiceUnavailable)
	default:
		http.NotFound(w, r)
	}
}

// namedHosts refuses what a web page elsewhere may have sent, after its author had its name point at this machine: the browser would let it read the answer. What says
// nothing of records and users stays open, since supervisors ask by any name.
func (s *Server) namedHosts(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		hosts := s.hosts.Load()
		if hosts != nil && !public(r.URL.Path) && !weborigin.Named(r, *hosts) {
			http.Error(w, "this address accepts only local host names; use localhost or 127.0.0.1, or add the host "+
				"name to console.hosts on the node", http.StatusMisdirectedRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}
