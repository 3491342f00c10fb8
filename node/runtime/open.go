package runtime

import (
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/security"
)

// tellOpen warns of what protects less than its owner may think: listeners that strangers reach without a login, passwords that go over the wire as they are, and logins
// that nobody has.
func (g *guard) tellOpen(cfg *config.Node, img *image.Image) {
	var open, bare, nobody []string
	for _, l := range slices.Concat(cfg.Listeners, cfg.Controllers) {
		p, by := cfg.Protocol(l.Name), g.listeners[l.Name]
		outside := !loopback(l.Host)
		switch {
		case !p.SASL():
			if outside && !g.wantsCertificates(l.Name) {
				open = append(open, l.Name)
			}
			continue
		case by.Logins.Issuer != nil:
			if outside && !p.TLS() {
				g.log.Warn("tokens cross the network as they are: who sees one can log in with it", "listener", l.Name,
					"hint", "set listener.security.protocol.map to SASL_SSL for it")
			}
			continue
		case by.Logins.HasUsers():
			if outside && !p.TLS() {
				bare = append(bare, l.Name)
			}
			continue
		}
		nobody = append(nobody, l.Name)
	}
	if len(open) > 0 && g.rights == nil {
		g.log.Warn("whoever reaches this node may read and write everything", "listeners", strings.Join(open, ","),
			"hint", "set listener.security.protocol.map to SASL_SSL or SSL for them, and authorizer.class.name; or keep strangers away with a firewall")
	}
	if len(bare) > 0 {
		g.log.Warn("passwords of PLAIN cross the network as they are", "listeners", strings.Join(bare, ","), "hint", "set listener.security.protocol.map to SASL_SSL for them")
	}
	for range img.ScramCredentials() {
		return
	}
	if len(nobody) > 0 {
		g.log.Warn("nobody can log in: there is no user yet", "listeners", strings.Join(nobody, ","),
			"hint", "a new cluster begins with the one of odradek serve --add-scram '"+security.ScramSHA512+"=[name=admin,password=…]'; a standing one gets it by odradek user add, through a listener that wants no login")
	}
}
