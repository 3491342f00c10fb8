package runtime

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/net/kerberos"
	"odradek/net/oauth"
	"odradek/net/sasl"
	"odradek/net/secure"
	"odradek/net/tcp"
)

// listenerSecurity holds the TLS and SASL state of one listener. It must not be modified after it has been passed to
// guard.set.
type listenerSecurity struct {
	*tcp.Security
	spec     config.ListenerSpec
	settings *security.Listener
	issuer   *oauth.Keys        // nil unless the listener accepts OAuth tokens
	keytab   *kerberos.Acceptor // nil unless the listener accepts Kerberos tickets
	stop     context.CancelFunc // ends the refresh of the issuer's keys; may be nil
	// broken is the reason why the files of the static configuration are unusable, or nil. A broken listener accepts no
	// connections until dynamic properties replace its settings.
	broken error
}

// protect creates the listenerSecurity of a listener by reading the files that its settings name. It does not contact
// the identity provider, so that a node can start while the provider is down. On failure, it returns both the error and
// a value whose broken field is set.
func (g *guard) protect(cfg *config.Node, spec config.ListenerSpec, l *security.Listener) (*listenerSecurity, error) {
	p := &listenerSecurity{spec: spec, settings: l, Security: &tcp.Security{Names: l.TLS.Names, Logins: l.Logins,
		RefusedAfter: time.Duration(cfg.RefusedLoginMs) * time.Millisecond, Groups: l.Groups}}
	var err error
	if l.Logins != nil && l.Logins.Issuer != nil {
		if p.issuer, err = oauth.NewKeys(l.Logins.Issuer, g.log.With("listener", l.Name)); err == nil {
			l.Logins.VerifyClaims = p.issuer.VerifyClaims
		}
	}
	if err == nil {
		p.keytab, err = readKeytab(l)
	}
	if err == nil {
		err = sasl.Equip(l.Own)
	}
	if err == nil && l.Protocol.TLS() {
		p.TLS, err = secure.Read(&l.TLS)
	}
	if err != nil {
		p.issuer, p.broken = nil, fmt.Errorf("listener %s: %w", l.Name, err)
	}
	return p, p.broken
}

// requiresClientCertificate reports whether every client must present a certificate.
func (p *listenerSecurity) requiresClientCertificate() bool {
	return p != nil && p.settings.TLS.ClientAuth == security.Required
}

// reachableRemotely reports whether other machines can connect to the listener.
func (p *listenerSecurity) reachableRemotely() bool { return p.spec.Bound && !loopback(p.spec.Host) }

// refreshKeys keeps the identity provider's keys current until stop is called or the context ends.
func (p *listenerSecurity) refreshKeys(ctx context.Context) {
	if p.issuer != nil {
		ctx, p.stop = context.WithCancel(ctx)
		go p.issuer.Run(ctx)
	}
}

// listeners returns the security state of each listener, by listener name. You must not modify the map.
func (g *guard) listeners() map[string]*listenerSecurity {
	if current := g.current.Load(); current != nil {
		return *current
	}
	return nil
}

// sorted returns the security state of each listener, ordered by listener name.
func (g *guard) sorted() (list []*listenerSecurity) {
	all := g.listeners()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		list = append(list, all[name])
	}
	return list
}

// bound returns the security state of the listeners that this node binds.
func (g *guard) bound() []*listenerSecurity {
	return slices.DeleteFunc(g.sorted(), func(p *listenerSecurity) bool { return !p.spec.Bound })
}

// set replaces the security state of a listener, or removes it if p is nil. Only one goroutine at a time calls it.
func (g *guard) set(name string, p *listenerSecurity) {
	next := map[string]*listenerSecurity{}
	maps.Copy(next, g.listeners())
	old := next[name]
	if next[name] = p; p == nil {
		delete(next, name)
	}
	g.current.Store(&next)
	if old != nil && old.stop != nil && (p == nil || p.issuer != old.issuer) {
		old.stop()
	}
}

// ownCredentials returns the credentials with which this node authenticates on a listener of other nodes, or nil.
func (g *guard) ownCredentials(listener string) *security.Credentials {
	if p := g.listeners()[listener]; p != nil {
		return p.settings.Own
	}
	return nil
}
