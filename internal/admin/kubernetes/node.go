package kubernetes

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/security"
	"odradek/core/security/access"
	"odradek/net/sasl"
	"odradek/net/secure"
	"odradek/net/tcp"
	"odradek/node/settings"
)

// Node is the configuration of pod 0, which the chart also passes to the preflight Job and to the operator.
type Node struct {
	config  *config.Node
	entries []config.Entry
}

// ReadNode parses the variables of a node.
func ReadNode(environ []string) (*Node, error) {
	given, err := settings.Gather(settings.Sources{Environ: environ})
	if err != nil {
		return nil, err
	}
	cfg, err := given.Parse()
	if err != nil {
		return nil, fmt.Errorf("the nodes would not start with the new configuration: %w", err)
	}
	return &Node{cfg, given.Entries()}, nil
}

// Connect connects to the inter-broker listener with the certificate and credentials of a node. Each new connection
// reads the certificates again. domain is the DNS name of the headless Service.
func (n *Node) Connect(client clientlib.Config, domain string) (*clientlib.Client, error) {
	listeners, err := security.Read(n.config, n.entries)
	if err != nil {
		return nil, err
	}
	registered, name := n.config.Registered(), n.config.InterBroker
	at := slices.IndexFunc(registered, func(l config.Listener) bool { return l.Name == name })
	own := slices.IndexFunc(listeners, func(l *security.Listener) bool { return l.Name == name })
	if at < 0 || own < 0 {
		return nil, fmt.Errorf("the inter-broker listener %s is not advertised", name)
	}
	l, port := listeners[own], strconv.Itoa(int(registered[at].Port))
	client.Login = l.Own
	client.Bootstrap = net.JoinHostPort(registered[at].Host, port) + "," + net.JoinHostPort(domain, port)
	if err := sasl.Equip(l.Own); err != nil {
		return nil, err
	}
	if l.Protocol.TLS() {
		if _, err := secure.Read(&l.TLS); err != nil {
			return nil, err
		}
		client.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			certificates, err := secure.Read(&l.TLS)
			if err != nil {
				return nil, err
			}
			return certificates.Dial(ctx, address, tcp.Dial)
		}
	}
	return clientlib.New(client)
}

// PrivilegedUsers returns the super users, and the users as which the nodes authenticate.
func (n *Node) PrivilegedUsers() (users []string) {
	rules, _ := access.ReadSettings(n.config.SuperUsers, false) // Connect reports an invalid value
	for _, principal := range rules.SuperUsers {
		users = append(users, principal.Name)
	}
	listeners, _ := security.Read(n.config, n.entries) // Connect reports this error too
	for _, l := range listeners {
		if l.Own != nil {
			users = append(users, l.Own.User)
		}
	}
	return users
}
