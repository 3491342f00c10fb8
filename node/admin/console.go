package admin

import (
	"net/http"
	"strings"
)

// Console sets the handler for all paths that this package does not serve.
func (s *Server) Console(pages http.Handler) {
	if s != nil {
		s.console.Store(&pages)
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
