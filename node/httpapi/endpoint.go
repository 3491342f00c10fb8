// Package httpapi runs the HTTP listeners that applications use, such as the schema registry. It applies the TLS
// certificate, the users and the ACLs of the node's Kafka listeners.
package httpapi

import (
	"context"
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
	Name    string   // the prefix of its configuration keys, such as "schema.registry"
	Address string   // HOST:PORT
	TLS     bool     // serve only HTTPS
	Hosts   []string // the host names of the listener, for weborigin.Gate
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
	if e.takesRemotePasswords() && !e.NeedsTLS() {
		e.options.Log.Warn("http-credentials-unencrypted", "listener", e.key(), "hint", e.options.Name+".ssl=true")
	}
	return nil
}

func (e *Endpoint) takesRemotePasswords() bool {
	return e.policy.passwords && !weborigin.Loopback(e.options.Address)
}

// NeedsTLS reports whether the endpoint's clients must use HTTPS.
func (e *Endpoint) NeedsTLS() bool {
	certificatesOnly := e.policy.required && !e.policy.passwords
	protected := e.policy.tls.Protects && e.takesRemotePasswords()
	return e.policy.tls.Only || certificatesOnly || protected
}

// Address returns the configured host with the bound port.
func (e *Endpoint) Address() string { return e.options.Address }

// URL returns the URL of the bound address.
func (e *Endpoint) URL() string {
	if e.NeedsTLS() {
		return "https://" + e.listener.Addr().String()
	}
	return "http://" + e.listener.Addr().String()
}

// Serve starts serving a handler behind Guard, and returns immediately.
func (e *Endpoint) Serve(node Node, handler http.Handler) {
	ctx, stop := context.WithCancel(context.Background())
	e.stop = stop
	if e.policy.tls.Certificates != nil {
		go e.renewCertificates(ctx)
	}
	e.server = &http.Server{Handler: e.Guard(node, handler), ReadHeaderTimeout: headerTimeout,
		ReadTimeout: requestTimeout, WriteTimeout: responseTimeout, IdleTimeout: idleTimeout,
		MaxHeaderBytes: maxHeaderBytes, ConnState: e.connections.track, ConnContext: withConnection,
		ErrorLog: e.errorLog()}
	go e.server.Serve(e.policy.tls.Apply(e.server, e.listener))
}

func (e *Endpoint) renewCertificates(ctx context.Context) {
	ticker := time.NewTicker(renewInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			e.policy.tls.Certificates.Renew(e.options.Log, e.key())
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
