package admin

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"time"

	"odradek/net/secure"
)

// overTLS has a listener speak TLS with the certificates as they are at each handshake. Clients show none.
func overTLS(l net.Listener, c *secure.Certificates) net.Listener {
	return tls.NewListener(l, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		return c.Server(), nil
	}})
}

// renewEvery is how often the files of certificates are looked at.
const renewEvery = 30 * time.Second

// Renew reads certificates anew when their files change, until the context ends.
func (s *Server) Renew(ctx context.Context, log *slog.Logger) {
	for s.certificates != nil {
		select {
		case <-ctx.Done():
			return
		case <-time.After(renewEvery):
			s.certificates.Renew(log, "admin.listener")
		}
	}
}

// URL is where the listener is, for people.
func (s *Server) URL() string {
	if s.certificates != nil {
		return "https://" + s.Addr().String()
	}
	return "http://" + s.Addr().String()
}
