package runtime

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"slices"

	"odradek/core/config"
	"odradek/core/security/access"
	"odradek/net/secure"
)

// checkOwnPrincipal determines this node's principal on other nodes, and fails the start if their authorizer would deny
// it. Otherwise the quorum would never form, with no message that explains why.
func (g *guard) checkOwnPrincipal(cfg *config.Node) error {
	if g.authorizer == nil {
		return nil
	}
	for _, p := range g.sorted() {
		if err := g.checkAnonymous(p); err != nil {
			return err
		}
	}
	if cfg.Alone() && len(cfg.Controllers) == 0 {
		return nil
	}
	for _, name := range []string{cfg.ControllersListener(), cfg.InterBroker} {
		if p := g.listeners()[name]; p != nil && p.broken != nil {
			continue
		}
		principal, err := g.self(name)
		if err != nil || name == "" {
			return err
		}
		if slices.Contains(g.authorizer.SuperUsers, principal) {
			continue
		}
		if principal == access.Anonymous() {
			err = fmt.Errorf("nodes connect to each other through listener %s, which has no authentication, so the "+
				"authorizer cannot identify this node; enable SASL on it, or SSL with ssl.client.auth=required", name)
		} else {
			err = fmt.Errorf("this node authenticates as %s on listener %s of other nodes, which would deny its "+
				"requests; add %s to super.users on every node", principal, name, principal)
		}
		// With allow.everyone.if.no.acl.found, a single controller allows everyone as long as no ACL covers the
		// cluster. Several controllers cannot, because they do not know the ACLs until they have formed a quorum. A
		// broker-only node is authorized by the controllers' super.users, which may differ from its own.
		if name == cfg.ControllersListener() && cfg.Controller &&
			!(g.authorizer.Everyone && len(cfg.Quorum.Voters) == 1) {
			return &config.KeyError{Key: "super.users", Err: err}
		}
		g.log.Warn("other nodes may refuse this one, unless an ACL gives it CLUSTER_ACTION", "listener", name, "reason",
			err.Error())
	}
	return nil
}

// checkAnonymous rejects a listener that would make every remote client a super user.
func (g *guard) checkAnonymous(p *listenerSecurity) error {
	if g.authorizer == nil || !slices.Contains(g.authorizer.SuperUsers, access.Anonymous()) || !p.reachableRemotely() ||
		p.spec.Protocol.SASL() || p.requiresClientCertificate() {
		return nil
	}
	return &config.KeyError{Key: "super.users", Err: fmt.Errorf("super.users includes User:ANONYMOUS, "+
		"and listener %s accepts remote connections without authentication, so anyone could act as an "+
		"administrator; enable authentication or remove User:ANONYMOUS", p.spec.Name)}
}

// self returns the principal that this node has on a listener of other nodes.
func (g *guard) self(listener string) (access.Principal, error) {
	settings := g.listeners()[listener]
	switch own := g.ownCredentials(listener); {
	case settings == nil:
		return access.Anonymous(), nil
	case own != nil:
		return access.Principal{Type: "User", Name: own.User}, nil
	case settings.TLS == nil || settings.TLS.Leaf() == nil || settings.TLS.Server().ClientAuth == tls.NoClientCert:
		return access.Anonymous(), nil
	}
	return secure.User(&tls.ConnectionState{PeerCertificates: []*x509.Certificate{settings.TLS.Leaf()}}, settings.Names)
}

// loopback reports whether a listener's host is reachable only from this machine.
func loopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
