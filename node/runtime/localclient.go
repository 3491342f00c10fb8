package runtime

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/net/tcp"
)

// LocalEndpoint holds what a client inside this process needs to connect to the cluster. The client uses one of this
// node's listeners, like any other client.
type LocalEndpoint struct {
	NodeID     int32
	Listener   string                // the name of the listener
	Address    string                // the address that the listener is bound to
	Login      *security.Credentials // the node's own credentials, set only by BrokerEndpoint; may be nil
	Mechanisms []string              // the SASL mechanisms for users; empty without SASL
	Issuer     *security.Issuer      // the issuer of users' OAuth tokens; may be nil
	ByLeaf     bool                  // the listener authenticates clients by their TLS certificate
	Dial       func(ctx context.Context, address string) (net.Conn, error)
}

// BrokerEndpoint returns the inter-broker listener, with this node's credentials and certificate. ok is false if the
// node is not a broker, or if it is a single node that lacks the credentials that the listener requires.
func (n *Node) BrokerEndpoint() (d LocalEndpoint, ok bool) {
	if d, ok = n.localListener(n.cfg.InterBroker); !ok {
		return d, false
	}
	if d.Login = atOwnAddress(n.guard.ownCredentials(n.cfg.InterBroker), d.Address); d.Login == nil {
		d.Login = n.guard.singleNodeLogin
	}
	if n.cfg.Protocol(n.cfg.InterBroker).SASL() && d.Login == nil {
		return d, false
	}
	if settings := n.guard.listeners()[n.cfg.InterBroker]; settings != nil && settings.TLS != nil {
		plain := d.Dial
		d.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return n.overTLS(ctx, address, plain, settings.TLS.Client(""))
		}
	}
	return d, true
}

// UserEndpoint returns a listener for connections on behalf of users. It prefers a SASL listener, because one without
// authentication may not be meant for them. The connection does not present this node's certificate.
func (n *Node) UserEndpoint() (d LocalEndpoint, ok bool) {
	rank := func(l config.Listener) int {
		switch p := n.cfg.Protocol(l.Name); {
		case p.SASL():
			return 0
		case n.guard.listeners()[l.Name].requiresClientCertificate():
			return 2
		}
		return 1
	}
	listeners := slices.DeleteFunc(slices.Clone(n.cfg.Listeners), func(l config.Listener) bool {
		return n.guard.listeners()[l.Name] == nil // The listener was removed dynamically.
	})
	slices.SortStableFunc(listeners, func(a, b config.Listener) int { return rank(a) - rank(b) })
	if len(listeners) == 0 {
		return d, false
	}
	d, ok = n.userListener(listeners[0].Name)
	d.ByLeaf = ok && rank(listeners[0]) == 2
	return d, ok
}

// SASLEndpoints is like UserEndpoint, but returns every SASL listener. The inter-broker listener is last.
func (n *Node) SASLEndpoints() []LocalEndpoint {
	var clients, brokers []LocalEndpoint
	for _, l := range n.cfg.Listeners {
		switch d, _ := n.userListener(l.Name); {
		case len(d.Mechanisms) == 0:
		case l.Name == n.cfg.InterBroker:
			brokers = append(brokers, d)
		default:
			clients = append(clients, d)
		}
	}
	return append(clients, brokers...)
}

func (n *Node) userListener(name string) (d LocalEndpoint, ok bool) {
	if d, ok = n.localListener(name); !ok {
		return d, false
	}
	settings := n.guard.listeners()[name]
	if settings != nil && settings.Logins != nil && n.cfg.Protocol(name).SASL() {
		d.Mechanisms, d.Issuer = settings.Logins.Mechanisms, settings.Logins.Issuer
	}
	if settings != nil && settings.TLS != nil {
		plain := d.Dial
		d.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			anonymous := settings.TLS.Client("")
			anonymous.Certificates = nil
			return n.overTLS(ctx, address, plain, anonymous)
		}
	}
	return d, true
}

// localListener finds the address that a listener is bound to. The returned Dial substitutes it for the advertised
// address, which may not lead back to this node, for example behind a container's port mapping.
func (n *Node) localListener(listener string) (LocalEndpoint, bool) {
	endpoints := n.Endpoints()
	i := slices.IndexFunc(endpoints, func(e tcp.Endpoint) bool { return e.Listener == listener })
	if i < 0 {
		return LocalEndpoint{}, false
	}
	bound := endpoints[i].Addr.String()
	if host, port, err := net.SplitHostPort(bound); err == nil && net.ParseIP(host).IsUnspecified() {
		bound = net.JoinHostPort("127.0.0.1", port)
	}
	dial := tcp.Dial
	if n.around.Bind != nil && n.around.Dial != nil { // An in-memory network knows only the configured address.
		dial = n.around.Dial
		for _, l := range n.cfg.Listeners {
			if l.Name == listener {
				bound = net.JoinHostPort(l.Host, strconv.Itoa(int(l.Port)))
			}
		}
	}
	var advertised string
	for _, a := range n.cfg.Advertised {
		if a.Name == listener {
			advertised = net.JoinHostPort(a.Host, strconv.Itoa(int(a.Port)))
		}
	}
	dialLocally := func(ctx context.Context, address string) (net.Conn, error) {
		if address == advertised {
			address = bound
		}
		return dial(ctx, address)
	}
	return LocalEndpoint{NodeID: int32(n.cfg.NodeID), Listener: listener, Address: bound, Dial: dialLocally}, true
}

// overTLS connects with TLS. It accepts a server certificate that the truststore validates, or one of this node's own
// certificates, which needs no CA.
func (n *Node) overTLS(
	ctx context.Context, address string, dial func(context.Context, string) (net.Conn, error), settings *tls.Config,
) (net.Conn, error) {
	plain, err := dial(ctx, address)
	if err != nil {
		return nil, err
	}
	settings.ServerName, _, _ = net.SplitHostPort(address)
	verifyChain, anyName := settings.VerifyConnection, settings.InsecureSkipVerify
	settings.InsecureSkipVerify = true // VerifyConnection does the verification.
	settings.VerifyConnection = func(state tls.ConnectionState) error {
		for _, l := range n.guard.listeners() {
			if l.TLS != nil && l.TLS.Leaf() != nil && bytes.Equal(l.TLS.Leaf().Raw, state.PeerCertificates[0].Raw) {
				return nil
			}
		}
		if anyName && verifyChain != nil {
			return verifyChain(state)
		}
		return verify(state, settings)
	}
	conn := tls.Client(plain, settings)
	if err := conn.HandshakeContext(ctx); err != nil {
		plain.Close()
		return nil, err
	}
	return conn, nil
}

// verify performs the standard certificate verification that InsecureSkipVerify turns off.
func verify(state tls.ConnectionState, settings *tls.Config) error {
	options := x509.VerifyOptions{Roots: settings.RootCAs, DNSName: settings.ServerName,
		Intermediates: x509.NewCertPool()}
	for _, other := range state.PeerCertificates[1:] {
		options.Intermediates.AddCert(other)
	}
	_, err := state.PeerCertificates[0].Verify(options)
	return err
}

// singleNodeCredentials returns the inter-broker credentials that are configured on a single-node cluster, or nil. The
// node itself does not need them, but the embedded services use them to connect to it.
func singleNodeCredentials(cfg *config.Node, entries []config.Entry) *security.Credentials {
	prefix := config.ListenerPrefix(cfg.InterBroker)
	get := func(key string) (value string) {
		for _, name := range []string{key, prefix + key} {
			for _, e := range entries {
				if e.Key == name {
					value = e.Value
				}
			}
		}
		return value
	}
	mechanism := get("sasl.mechanism.inter.broker.protocol")
	if !cfg.Protocol(cfg.InterBroker).SASL() || !slices.Contains(security.Mechanisms, mechanism) ||
		mechanism == security.GSSAPI {
		return nil
	}
	if mechanism == security.OAuthBearer {
		own, err := security.ReadCredentials(func(key string) (string, bool) {
			if key == "sasl.mechanism" {
				return mechanism, true
			}
			value := cmp.Or(get("oauthbearer."+key), get(key))
			return value, value != ""
		})
		if err != nil || own.Missing() {
			return nil
		}
		return own
	}
	for _, key := range []string{strings.ToLower(mechanism) + ".sasl.jaas.config", "sasl.jaas.config"} {
		modules, err := security.ParseJaas(get(key))
		if err != nil {
			continue
		}
		for i := range modules {
			if user := modules[i].Get("username"); user != "" {
				return &security.Credentials{Mechanism: mechanism, User: string(user), Password: modules[i].Get("password")}
			}
		}
	}
	return nil
}

// Config returns the configuration that the node started with. You must not modify it.
func (n *Node) Config() *config.Node { return n.cfg }

// ErrNoOwnCredentials is the reason why BrokerEndpoint fails on a broker.
var ErrNoOwnCredentials = errors.New("the node has no SASL credentials of its own; set " +
	"sasl.mechanism.inter.broker.protocol, and add the username and password of a super user to sasl.jaas.config")

// CheckBrokerEndpoint predicts whether BrokerEndpoint succeeds on a broker with this configuration.
func CheckBrokerEndpoint(cfg *config.Node, entries []config.Entry) error {
	listeners, err := security.Read(cfg, entries)
	for _, l := range listeners {
		if l.Name == cfg.InterBroker && l.Protocol.SASL() && l.Own == nil &&
			singleNodeCredentials(cfg, entries) == nil {
			return ErrNoOwnCredentials
		}
	}
	return err
}
