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

// Door is how a client within this process reaches the cluster: by a listener of this node, as any other client.
type Door struct {
	NodeID     int32
	Address    string                // that the listener is bound to
	Login      *security.Credentials // the node's own, of OwnDoor alone; nil: none
	Mechanisms []string              // by which users log in; none: they need not
	Issuer     *security.Issuer      // of the tokens that users may show; nil: none
	ByLeaf     bool                  // who has no certificate is not let in
	Dial       func(ctx context.Context, address string) (net.Conn, error)
}

// OwnDoor is the listener of other brokers, with this node's login and certificate. ok is false for a node that is no broker, and for one that is alone and has no login where one is needed.
func (n *Node) OwnDoor() (d Door, ok bool) {
	if d, ok = n.door(n.cfg.InterBroker); !ok {
		return d, false
	}
	if d.Login = atOwnAddress(n.guard.own(n.cfg.InterBroker), d.Address); d.Login == nil {
		d.Login = n.guard.alone
	}
	if n.cfg.Protocol(n.cfg.InterBroker).SASL() && d.Login == nil {
		return d, false
	}
	if by := n.guard.listeners()[n.cfg.InterBroker]; by != nil && by.TLS != nil {
		plain := d.Dial
		d.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return n.overTLS(ctx, address, plain, by.TLS.Client(""))
		}
	}
	return d, true
}

// UsersDoor is a listener for people: one with logins if there is any, since who reaches another one without may not be meant to. The connection shows no certificate of this node.
func (n *Node) UsersDoor() (d Door, ok bool) {
	rank := func(l config.Listener) int {
		switch p := n.cfg.Protocol(l.Name); {
		case p.SASL():
			return 0
		case n.guard.listeners()[l.Name].wantsCertificates():
			return 2
		}
		return 1
	}
	listeners := slices.DeleteFunc(slices.Clone(n.cfg.Listeners), func(l config.Listener) bool {
		return n.guard.listeners()[l.Name] == nil // removed dynamically
	})
	slices.SortStableFunc(listeners, func(a, b config.Listener) int { return rank(a) - rank(b) })
	if len(listeners) == 0 {
		return d, false
	}
	d, ok = n.usersDoor(listeners[0].Name)
	d.ByLeaf = ok && rank(listeners[0]) == 2
	return d, ok
}

// SASLDoors is UsersDoor for each listener with SASL. The inter-broker listener is last.
func (n *Node) SASLDoors() []Door {
	var clients, brokers []Door
	for _, l := range n.cfg.Listeners {
		switch d, _ := n.usersDoor(l.Name); {
		case len(d.Mechanisms) == 0:
		case l.Name == n.cfg.InterBroker:
			brokers = append(brokers, d)
		default:
			clients = append(clients, d)
		}
	}
	return append(clients, brokers...)
}

func (n *Node) usersDoor(name string) (d Door, ok bool) {
	if d, ok = n.door(name); !ok {
		return d, false
	}
	by := n.guard.listeners()[name]
	if by != nil && by.Logins != nil && n.cfg.Protocol(name).SASL() {
		d.Mechanisms, d.Issuer = by.Logins.Mechanisms, by.Logins.Issuer
	}
	if by != nil && by.TLS != nil {
		plain := d.Dial
		d.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			nobody := by.TLS.Client("")
			nobody.Certificates = nil
			return n.overTLS(ctx, address, plain, nobody)
		}
	}
	return d, true
}

// door finds where a listener is bound. This node's advertised address may not lead back to it, as behind a container's port: it is dialled where it is bound.
func (n *Node) door(listener string) (Door, bool) {
	endpoints := n.Endpoints()
	i := slices.IndexFunc(endpoints, func(e tcp.Endpoint) bool { return e.Listener == listener })
	if i < 0 {
		return Door{}, false
	}
	bound := endpoints[i].Addr.String()
	if host, port, err := net.SplitHostPort(bound); err == nil && net.ParseIP(host).IsUnspecified() {
		bound = net.JoinHostPort("127.0.0.1", port)
	}
	dial := tcp.Dial
	if n.around.Bind != nil && n.around.Dial != nil { // an in-memory network knows only the configured address
		dial = n.around.Dial
		for _, l := range n.cfg.Listeners {
			if l.Name == listener {
				bound = net.JoinHostPort(l.Host, strconv.Itoa(int(l.Port)))
			}
		}
	}
	var told string
	for _, a := range n.cfg.Advertised {
		if a.Name == listener {
			told = net.JoinHostPort(a.Host, strconv.Itoa(int(a.Port)))
		}
	}
	return Door{NodeID: int32(n.cfg.NodeID), Address: bound, Dial: func(ctx context.Context, address string) (net.Conn, error) {
		if address == told {
			address = bound
		}
		return dial(ctx, address)
	}}, true
}

// overTLS connects with a certificate that the truststore vouches for, or that is this node's own: that one needs no other's word.
func (n *Node) overTLS(ctx context.Context, address string, dial func(context.Context, string) (net.Conn, error), by *tls.Config) (net.Conn, error) {
	plain, err := dial(ctx, address)
	if err != nil {
		return nil, err
	}
	by.ServerName, _, _ = net.SplitHostPort(address)
	vouched, anyName := by.VerifyConnection, by.InsecureSkipVerify
	by.InsecureSkipVerify = true // verified below
	by.VerifyConnection = func(state tls.ConnectionState) error {
		for _, l := range n.guard.listeners() {
			if l.TLS != nil && l.TLS.Leaf() != nil && bytes.Equal(l.TLS.Leaf().Raw, state.PeerCertificates[0].Raw) {
				return nil
			}
		}
		if anyName && vouched != nil {
			return vouched(state)
		}
		return verify(state, by)
	}
	conn := tls.Client(plain, by)
	if err := conn.HandshakeContext(ctx); err != nil {
		plain.Close()
		return nil, err
	}
	return conn, nil
}

// verify is what Go does by itself unless it is told not to.
func verify(state tls.ConnectionState, by *tls.Config) error {
	options := x509.VerifyOptions{Roots: by.RootCAs, DNSName: by.ServerName, Intermediates: x509.NewCertPool()}
	for _, other := range state.PeerCertificates[1:] {
		options.Intermediates.AddCert(other)
	}
	_, err := state.PeerCertificates[0].Verify(options)
	return err
}

// aloneLogin reads as whom a node without others would log in at a listener like its own. The node has no need to, but what runs beside it has. nil: nothing is said of that.
func aloneLogin(cfg *config.Node, entries []config.Entry) *security.Credentials {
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

// ErrNoOwnCredentials is the reason why a broker has no OwnDoor.
var ErrNoOwnCredentials = errors.New("the node has no SASL credentials of its own; set " +
	"sasl.mechanism.inter.broker.protocol, and add the username and password of a super user to sasl.jaas.config")

// CheckOwnDoor predicts whether a broker with this configuration has an OwnDoor.
func CheckOwnDoor(cfg *config.Node, entries []config.Entry) error {
	listeners, err := security.Read(cfg, entries)
	for _, l := range listeners {
		if l.Name == cfg.InterBroker && l.Protocol.SASL() && l.Own == nil && aloneLogin(cfg, entries) == nil {
			return ErrNoOwnCredentials
		}
	}
	return err
}
