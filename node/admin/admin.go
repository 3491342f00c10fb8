// Package admin serves a node's HTTP endpoints for people and supervisors: /livez, /healthz, /readyz, /metrics, /metrics/detail, /debug/pprof,
// /debug/stats, /debug/recording; what is left is the console's.
package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/pprof"
	"strings"
	"sync/atomic"
	"time"

	"odradek/internal/base/weborigin"
	"odradek/node/internal/httptls"
	"odradek/node/runtime"
)

// Server is the admin listener. A nil Server does nothing.
type Server struct {
	listener net.Listener
	http     http.Server
	ready    atomic.Bool
	stats    atomic.Pointer[func() any]
	metrics  atomic.Pointer[[2]http.Handler] // small, detailed
	clients  atomic.Pointer[http.Handler]
	troubles atomic.Pointer[func() []string]
	checks   atomic.Pointer[func() []runtime.Check]
	waits    atomic.Pointer[func() string] // for what, while the node starts; nil: nobody says
	console  atomic.Pointer[http.Handler]
	start    atomic.Pointer[startupInfo] // nil: nobody has said what starts here
	gate     weborigin.Gate

	strangers atomic.Pointer[authenticator] // nil: everybody may ask for everything
	visit     atomic.Pointer[func(user, password, host string) error]
	places    connLimiter
	ring      recordingSource

	tls           httptls.Policy
	consoleLogins atomic.Bool // people log in to the console itself
}

// Listen binds the address and serves. The node is alive from here on, and ready when told so.
func Listen(address string) (*Server, error) {
	return ListenGuarded(address, httptls.Policy{}, Guard{})
}

// ListenGuarded is Listen with a policy for TLS and a guard.
func ListenGuarded(address string, tls httptls.Policy, guard Guard) (*Server, error) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	s := &Server{listener: l, tls: tls, places: connLimiter{open: map[net.Conn]time.Time{}},
		gate: weborigin.NewGate(l.Addr().String(), guard.Hosts)}
	s.Protect(guard)
	if tls.Certificates != nil {
		s.http.ErrorLog = log.New(io.Discard, "", 0) // else each stranger's failed handshake is a line
	}
	mux := http.NewServeMux()
	for _, path := range []string{"/livez", "/healthz"} {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	}
	mux.HandleFunc("GET /readyz", s.readyz)
	mux.HandleFunc("GET /debug/stats", s.debugStats)
	mux.HandleFunc("GET /debug/recording", s.serveRecording)
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, r *http.Request) { s.serveMetrics(w, r, 0) })
	mux.HandleFunc("GET /metrics/detail", func(w http.ResponseWriter, r *http.Request) { s.serveMetrics(w, r, 1) })
	mux.HandleFunc("GET /metrics/clients", s.serveClientMetrics)
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/cmdline", cmdline)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	mux.HandleFunc("/", s.serveConsole)
	s.http.Handler = s.guard(mux)
	s.http.ReadHeaderTimeout, s.http.IdleTimeout, s.http.ConnState = 10*time.Second, idleMax, s.places.trackState
	l = tls.Apply(&s.http, l)
	go func() {
		if err := s.http.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			s.ready.Store(false)
		}
	}()
	return s, nil
}

func (s *Server) readyz(w http.ResponseWriter, r *http.Request) {
	if r.URL.Query().Has("verbose") {
		s.serveVerboseReadiness(w)
		return
	}
	if !s.ready.Load() {
		http.Error(w, "not ready", http.StatusServiceUnavailable)
		return
	}
	if ask := s.troubles.Load(); ask != nil {
		if list := (*ask)(); len(list) > 0 {
			http.Error(w, "not ready\n"+strings.Join(list, "\n"), http.StatusServiceUnavailable)
			return
		}
	}
	fmt.Fprintln(w, "ok")
}

// debugStats prints the node's counters as they are, for measurements. They are no interface: names may change.
func (s *Server) debugStats(w http.ResponseWriter, _ *http.Request) {
	stats := s.stats.Load()
	if stats == nil {
		http.Error(w, "not ready", http.StatusServiceUnavailable)
		return
	}
	_ = json.NewEncoder(w).Encode((*stats)())
}

func (s *Server) serveMetrics(w http.ResponseWriter, r *http.Request, which int) {
	handlers := s.metrics.Load()
	if handlers == nil {
		http.Error(w, "not ready", http.StatusServiceUnavailable)
		return
	}
	handlers[which].ServeHTTP(w, r)
}

// Metrics sets what /metrics and /metrics/detail answer.
func (s *Server) Metrics(small, detail http.Handler) {
	if s != nil {
		s.metrics.Store(&[2]http.Handler{small, detail})
	}
}

// ClientMetrics sets the handler of /metrics/clients.
func (s *Server) ClientMetrics(handler http.Handler) { s.clients.Store(&handler) }

func (s *Server) serveClientMetrics(w http.ResponseWriter, r *http.Request) {
	if handler := s.clients.Load(); handler != nil {
		(*handler).ServeHTTP(w, r)
	} else {
		http.Error(w, "not ready", http.StatusServiceUnavailable)
	}
}

// Stats sets what /debug/stats reads.
func (s *Server) Stats(stats func() any) {
	if s != nil {
		s.stats.Store(&stats)
	}
}

// Troubles sets who is asked, at each /readyz, what keeps a node that serves from doing all that it should.
func (s *Server) Troubles(ask func() []string) {
	if s != nil {
		s.troubles.Store(&ask)
	}
}

// Ready sets what /readyz answers.
func (s *Server) Ready(ready bool) {
	if s != nil {
		s.ready.Store(ready)
	}
}

// Addr is the bound address.
func (s *Server) Addr() net.Addr { return s.listener.Addr() }

// Close ends the listener and its connections.
func (s *Server) Close() error {
	if s == nil {
		return nil
	}
	return s.http.Close()
}
