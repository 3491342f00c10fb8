package admin

import (
	"context"
	"log/slog"
	"time"
)

// renewInterval is how often the certificate files are checked for changes.
const renewInterval = 30 * time.Second

// Renew reloads the certificates when their files change, until the context is done.
func (s *Server) Renew(ctx context.Context, log *slog.Logger) {
	for s.tls.Certificates != nil {
		select {
		case <-ctx.Done():
			return
		case <-time.After(renewInterval):
			s.tls.Certificates.Renew(log, "admin.listener")
		}
	}
}

// URL returns the listener's address for display.
func (s *Server) URL() string {
	if s.tls.Only {
		return "https://" + s.Addr().String()
	}
	return "http://" + s.Addr().String()
}
