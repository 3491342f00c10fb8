package runtime

import (
	"strings"

	"odradek/core/image"
	"odradek/core/security"
)

// warnAboutInsecureListeners warns about listeners that protect less than the operator may assume: those that accept
// remote connections without authentication, those that receive passwords or tokens unencrypted, and SASL listeners
// without any user.
func (g *guard) warnAboutInsecureListeners(listeners []*listenerSecurity, img *image.Image) {
	var open, cleartext, noUsers []string
	for _, listener := range listeners {
		l, p, remote := listener.spec, listener.spec.Protocol, listener.reachableRemotely()
		switch {
		case !p.SASL():
			if remote && !listener.requiresClientCertificate() {
				open = append(open, l.Name)
			}
			continue
		case listener.Logins.Issuer != nil:
			if remote && !p.TLS() {
				g.log.Warn("tokens cross the network as they are: who sees one can log in with it", "listener", l.Name,
					"hint", "map this listener to SASL_SSL in listener.security.protocol.map")
			}
			continue
		case listener.Logins.HasUsers():
			if remote && !p.TLS() {
				cleartext = append(cleartext, l.Name)
			}
			continue
		case listener.Logins.Kerberos != nil:
			continue
		}
		noUsers = append(noUsers, l.Name)
	}
	if len(open) > 0 && g.authorizer == nil {
		g.log.Warn("whoever reaches this node may read and write everything", "listeners", strings.Join(open, ","),
			"hint", "map these listeners to SASL_SSL or SSL in listener.security.protocol.map and set "+
				"authorizer.class.name, or restrict access with a firewall")
	}
	if len(cleartext) > 0 {
		g.log.Warn("passwords of PLAIN cross the network as they are", "listeners", strings.Join(cleartext, ","),
			"hint",
			"map these listeners to SASL_SSL in listener.security.protocol.map")
	}
	for range img.ScramCredentials() {
		return
	}
	if len(noUsers) > 0 {
		g.log.Warn("nobody can log in: there is no user yet", "listeners", strings.Join(noUsers, ","),
			"hint", "for a new cluster, start with odradek serve --add-scram '"+security.ScramSHA512+
				"=[name=admin,password=…]'; for an existing cluster, run odradek user add through a listener without "+
				"authentication")
	}
}
