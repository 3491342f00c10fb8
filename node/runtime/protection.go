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

// protection secures the connections of one listener. It is immutable once the guard has it.
type protection struct {
	*tcp.Security
	spec     config.ListenerSpec
	settings *security.Listener
	issuer   *oauth.Keys        // nil unless the listener accepts OAuth tokens
	keytab   *kerberos.Acceptor // nil unless the listener accepts Kerberos tickets
	stop     context.CancelFunc // ends the refresh of the issuer's keys; may be nil
	// broken is why the files of the static configuration are unusable. Such a listener has no connections until
	// dynamic properties replace it.
	broken error
}

// protect reads the files that a listener's settings name. It contacts no identity provider, so that a node starts
// without one. It returns a broken protection together with an error.
func (g *guard) protect(cfg *config.Node, spec config.ListenerSpec, l *security.Listener) (*protection, error) {
	p := &protection{spec: spec, settings: l, Security: &tcp.Security{Names: l.TLS.Names, Logins: l.Logins,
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

// wantsCertificates reports whether every client must present a certificate.
func (p *protection) wantsCertificates() bool {
	return p != nil && p.settings.TLS.ClientAuth == security.Required
}

// remote reports whether other machines can connect to the listener.
func (p *protection) remote() bool { return p.spec.Bound && !loopback(p.spec.Host) }

// refreshKeys keeps the identity provider's keys current until stop is called or the context ends.
func (p *protection) refreshKeys(ctx context.Context) {
	if p.issuer != nil {
		ctx, p.stop = context.WithCancel(ctx)
		go p.issuer.Run(ctx)
	}
}

// listeners returns the protections by listener name. You must not modify the map.
func (g *guard) listeners() map[string]*protection {
	if current := g.current.Load(); current != nil {
		return *current
	}
	return nil
}

// sorted returns the protections in the order of their names.
func (g *guard) sorted() (list []*protection) {
	all := g.listeners()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		list = append(list, all[name])
	}
	return list
}

// bound returns the protections of the listeners that this node binds.
func (g *guard) bound() []*protection {
	return slices.DeleteFunc(g.sorted(), func(p *protection) bool { return !p.spec.Bound })
}

// set replaces the protection of a listener, or removes it if p is nil. Only one goroutine at a time calls it.
func (g *guard) set(name string, p *protection) {
	next := map[string]*protection{}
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

// own returns the credentials with which this node authenticates on a listener of other nodes, or nil.
func (g *guard) own(listener string) *security.Credentials {
	if p := g.listeners()[listener]; p != nil {
		return p.settings.Own
	}
	return nil
}
