package runtime

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"slices"

	"odradek/core/access"
	"odradek/core/config"
	"odradek/net/secure"
)

// knowsItself works out who this node is for others, and refuses to start where the ACLs would have them refuse it: without that a quorum never forms, and nobody says why.
func (g *guard) knowsItself(cfg *config.Node) error {
	if g.rights == nil {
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
		who, err := g.self(name)
		if err != nil || name == "" {
			return err
		}
		if slices.Contains(g.rights.SuperUsers, who) {
			continue
		}
		if who == access.Anonymous() {
			err = fmt.Errorf("nodes connect to each other through listener %s, which has no authentication, so the "+
				"authorizer cannot identify this node; enable SASL on it, or SSL with ssl.client.auth=required", name)
		} else {
			err = fmt.Errorf("this node authenticates as %s on listener %s of other nodes, which would deny its "+
				"requests; add %s to super.users on every node", who, name, who)
		}
		// A single controller lets everybody in as long as no ACL is about the cluster. Several
		// cannot: they do not know the ACLs before they have agreed on them. A node that is only a
		// broker is judged by the controllers' super.users, which may be others than its own.
		if name == cfg.ControllersListener() && cfg.Controller && !(g.rights.Everyone && len(cfg.Quorum.Voters) == 1) {
			return &config.KeyError{Key: "super.users", Err: err}
		}
		g.log.Warn("other nodes may refuse this one, unless an ACL gives it CLUSTER_ACTION", "listener", name, "reason",
			err.Error())
	}
	return nil
}

// checkAnonymous rejects a listener that would make every remote client a super user.
func (g *guard) checkAnonymous(p *protection) error {
	if g.rights == nil || !slices.Contains(g.rights.SuperUsers, access.Anonymous()) || !p.remote() ||
		p.spec.Protocol.SASL() || p.wantsCertificates() {
		return nil
	}
	return &config.KeyError{Key: "super.users", Err: fmt.Errorf("super.users includes User:ANONYMOUS, "+
		"and listener %s accepts remote connections without authentication, so anyone could act as an "+
		"administrator; enable authentication or remove User:ANONYMOUS", p.spec.Name)}
}

// self is who this node is at a listener of others.
func (g *guard) self(listener string) (access.Principal, error) {
	by := g.listeners()[listener]
	switch own := g.own(listener); {
	case by == nil:
		return access.Anonymous(), nil
	case own != nil:
		return access.Principal{Type: "User", Name: own.User}, nil
	case by.TLS == nil || by.TLS.Leaf() == nil || by.TLS.Server().ClientAuth == tls.NoClientCert:
		return access.Anonymous(), nil
	}
	return secure.User(&tls.ConnectionState{PeerCertificates: []*x509.Certificate{by.TLS.Leaf()}}, by.Names)
}

// loopback reports whether a listener can be reached from this machine alone.
func loopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
