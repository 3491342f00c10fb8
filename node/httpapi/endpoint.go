// Package httpapi runs the HTTP listeners that applications use, such as the schema registry. It applies the TLS
// certificate, the users and the ACLs of the node's Kafka listeners.
package httpapi

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"odradek/core/config"
	"odradek/internal/base/weborigin"
	"odradek/net/tcp/fair"
	"odradek/node/internal/authlimit"
)

const (
	headerTimeout   = 10 * time.Second
	requestTimeout  = 2 * time.Minute
	responseTimeout = 10 * time.Minute
	idleTimeout     = 2 * time.Minute
	drainTimeout    = 2 * time.Second
	renewInterval   = 30 * time.Second
	maxHeaderBytes  = 128 << 10
)

// Options describe an endpoint.
type Options struct {
	Name    string // the prefix of its configuration keys, such as "schema.registry"
	Address string // HOST:PORT
	TLS     bool
	Hosts   []string // the names that a loopback listener accepts in the Host header, in addition to its own
	Log     *slog.Logger
}

// Endpoint is an HTTP listener. Create it with New, and then call Listen and Serve.
type Endpoint struct {
	options     Options
	policy      policy
	failures    *authlimit.UserLimiter
	requests    *fair.Slots // limits the requests in progress per principal
	connections *connectionLimit
	listener    net.Listener
	server      *http.Server
	stop        context.CancelFunc
}

// New validates an endpoint's configuration and reads its certificate. It opens no socket.
func New(options Options, cfg *config.Node, entries []config.Entry) (*Endpoint, error) {
	p, err := readPolicy(&options, cfg, entries)
	if err != nil {
		return nil, err
	}
	return &Endpoint{options: options, policy: p, failures: authlimit.NewUserLimiter(),
		requests: fair.NewSlots(maxConnections), connections: newConnectionLimit(maxConnections)}, nil
}

func (e *Endpoint) key() string { return e.options.Name + ".listener" }

// Listen binds the address. Clients that connect wait until Serve is called.
func (e *Endpoint) Listen() (err error) {
	if e.listener, err = net.Listen("tcp", e.options.Address); err != nil {
		return fmt.Errorf("%s: %w (choose a free address with --set %[1]s=HOST:PORT)", e.key(), err)
	}
	host, _, _ := net.SplitHostPort(e.options.Address)
	_, port, _ := net.SplitHostPort(e.listener.Addr().String())
	e.options.Address = net.JoinHostPort(host, port)
	if e.policy.passwords && !e.options.TLS && !weborigin.Loopback(host) {
		e.options.Log.Warn("http-credentials-unencrypted", "listener", e.key(), "hint", e.options.Name+".ssl=true")
	}
	return nil
}

// Address returns the configured host with the bound port.
func (e *Endpoint) Address() string { return e.options.Address }

// URL returns the URL of the bound address.
func (e *Endpoint) URL() string {
	if e.options.TLS {
		return "https://" + e.listener.Addr().String()
	}
	return "http://" + e.listener.Addr().String()
}

// Serve starts serving a handler behind Guard, and returns immediately.
func (e *Endpoint) Serve(node Node, handler http.Handler) {
	ctx, stop := context.WithCancel(context.Background())
	e.stop = stop
	listener := e.listener
	if certificates := e.policy.certificates; certificates != nil {
		listener = tls.NewListener(listener, &tls.Config{
			GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return certificates.Server(), nil },
		})
		go e.renewCertificates(ctx)
	}
	e.server = &http.Server{Handler: e.Guard(node, handler), ReadHeaderTimeout: headerTimeout,
		ReadTimeout: requestTimeout, WriteTimeout: responseTimeout, IdleTimeout: idleTimeout,
		MaxHeaderBytes: maxHeaderBytes, ConnState: e.connections.track, ConnContext: withConnection,
		ErrorLog: e.errorLog()}
	go e.server.Serve(listener)
}

func (e *Endpoint) renewCertificates(ctx context.Context) {
	ticker := time.NewTicker(renewInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			e.policy.certificates.Renew(e.options.Log, e.key())
		case <-ctx.Done():
			return
		}
	}
}

// Close lets active requests finish briefly, and closes the endpoint. You may call it repeatedly, and on nil.
func (e *Endpoint) Close() {
	if e == nil || e.listener == nil {
		return
	}
	if e.server != nil {
		ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
		defer cancel()
		_ = e.server.Shutdown(ctx)
		_ = e.server.Close()
		e.stop()
	}
	_ = e.listener.Close()
}
