package admin

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"time"

	"odradek/net/secure"
)

// overTLS wraps a listener in TLS, and uses the current certificates for each handshake. It does not request client
// certificates.
func overTLS(l net.Listener, c *secure.Certificates) net.Listener {
	return tls.NewListener(l, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		return c.Server(), nil
	}})
}

// renewInterval is how often the certificate files are checked for changes.
const renewInterval = 30 * time.Second

// Renew reloads the certificates when their files change, until the context is done.
func (s *Server) Renew(ctx context.Context, log *slog.Logger) {
	for s.certificates != nil {
		select {
		case <-ctx.Done():
			return
		case <-time.After(renewInterval):
			s.certificates.Renew(log, "admin.listener")
		}
	}
}

// URL returns the listener's address for display.
func (s *Server) URL() string {
	if s.certificates != nil {
		return "https://" + s.Addr().String()
	}
	return "http://" + s.Addr().String()
}
