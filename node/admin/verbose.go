package admin

import (
	"fmt"
	"net/http"
	"strings"

	"odradek/node/runtime"
)

// Checks sets the function that runs the checks for /readyz?verbose.
func (s *Server) Checks(check func() []runtime.Check) {
	if s != nil {
		s.checks.Store(&check)
	}
}

// Waits sets the function that returns what a starting node is waiting for.
func (s *Server) Waits(get func() string) {
	if s != nil {
		s.waits.Store(&get)
	}
}

// serveVerboseReadiness serves /readyz?verbose with one line per check, in the format of Kubernetes' own servers. The
// status code is the same as for /readyz, so a probe may use either. An under-replicated partition is listed, but is no
// reason to take the node out of service.
func (s *Server) serveVerboseReadiness(w http.ResponseWriter) {
	var text strings.Builder
	status := http.StatusServiceUnavailable
	check := s.checks.Load()
	switch {
	case check == nil:
		text.WriteString("[-]recovery: " + s.startupStatus() + "\n")
	case !s.ready.Load():
		text.WriteString("[-]stopping\n")
	default:
		for _, c := range (*check)() {
			sign := "[-]"
			if c.Well {
				sign = "[+]"
			}
			fmt.Fprintln(&text, strings.TrimSuffix(sign+c.Name+": "+c.Text, ": "))
		}
		if get := s.troubles.Load(); get == nil || len((*get)()) == 0 {
			status = http.StatusOK
		}
	}
	text.WriteString(map[int]string{http.StatusOK: "ready\n", http.StatusServiceUnavailable: "not ready\n"}[status])
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(text.String()))
}
