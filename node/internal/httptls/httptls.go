// Package httptls gives a node's HTTP listeners the TLS protection of its Kafka listeners (design record 150). Start
// reading at Policy.
package httptls

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"slices"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/internal/base/weborigin"
	"odradek/net/secure"
)

// Policy is how an HTTP listener uses TLS. The zero Policy serves plain HTTP, and accepts credentials over it.
type Policy struct {
	Certificates *secure.Certificates // nil if the listener serves no HTTPS
	Only         bool                 // the listener serves no plain HTTP
	Protects     bool                 // credentials from other machines are accepted only over HTTPS
}

// Inherit returns the policy of a listener whose ssl property is not true, on a node that uses the given TLS settings
// for Kafka. The listener serves both HTTPS and plain HTTP. It protects credentials unless the property is stated.
func Inherit(settings *security.TLS, stated bool) Policy {
	certificates, err := secure.Read(settings)
	if err != nil {
		certificates = nil // the Kafka listener reports the error
	}
	return Policy{Certificates: certificates, Protects: !stated}
}

// Source returns the Kafka listener that provides the TLS settings, or nil if none uses TLS. In order of priority, it
// prefers a broker listener, one that authenticates clients, one that is not the inter-broker listener, and one that
// accepts client certificates.
func Source(listeners []*security.Listener, cfg *config.Node) (source *security.Listener) {
	bound, best := slices.Concat(cfg.Listeners, cfg.Controllers), -1
	for _, l := range listeners {
		if !l.Protocol.TLS() || !slices.ContainsFunc(bound, func(c config.Listener) bool { return c.Name == l.Name }) {
			continue
		}
		certificates, rank := l.TLS.ClientAuth != security.NoCertificate, 0
		for _, preferred := range []bool{!cfg.ControllerListener(l.Name), certificates || l.Protocol.SASL(),
			l.Name != cfg.InterBroker, certificates} {
			if rank *= 2; preferred {
				rank++
			}
		}
		if rank > best {
			source, best = l, rank
		}
	}
	return source
}

// Refuses reports whether the listener must neither ask for nor accept credentials in a request.
func (p Policy) Refuses(r *http.Request) bool { return p.Protects && !weborigin.Confidential(r) }

// Refusal returns the reason for Refuses. key is the listener's ssl property.
func Refusal(key string) string {
	return fmt.Sprintf("this node uses TLS, so it accepts no password or token over plain HTTP from other machines; "+
		"use https:// with the same port, or set %s=false on the node if a proxy encrypts the traffic", key)
}

// Apply prepares a server for the policy, and returns the listener to serve. Set the server's Handler first.
func (p Policy) Apply(server *http.Server, l net.Listener) net.Listener {
	if p.Certificates == nil {
		return l
	}
	config := &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		return p.Certificates.Server(), nil
	}}
	if p.Only {
		return tls.NewListener(l, config)
	}
	handler, connContext := server.Handler, server.ConnContext
	server.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		if connContext != nil {
			ctx = connContext(ctx, conn)
		}
		return context.WithValue(ctx, connKey{}, conn)
	}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if secured := r.Context().Value(connKey{}).(*dualConn).secured.Load(); secured != nil {
			r = r.WithContext(r.Context())
			r.TLS = new(secured.ConnectionState())
		}
		handler.ServeHTTP(w, r)
	})
	return dualListener{l, config}
}

type connKey struct{}
