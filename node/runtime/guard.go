package runtime

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"odradek/core/access"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/security"
	"odradek/net/oauth"
	"odradek/net/sasl"
	"odradek/net/secure"
	"odradek/net/tcp"
)

// guard is what protects connections, by the names of listeners: of those that come, and of those that this node makes to the listener of that name of others.
type guard struct {
	log       *slog.Logger
	listeners map[string]*tcp.Security
	own       map[string]*security.Credentials // with which this node logs in to others
	alone     *security.Credentials            // aloneLogin
	rights    *access.Settings                 // nil: everybody may do everything
	issuers   []*oauth.Keys                    // of the listeners that take tokens
	warned    sync.Map                         // listener → days ahead of which its owner was told last
	keytabs   sync.Map                         // listener → *kerberos.Acceptor
	visitors  visitors
}

// read reads what the configuration says of each listener, and the files that it names.
func (g *guard) read(cfg *config.Node, entries []config.Entry, log *slog.Logger) error {
	g.log, g.listeners, g.own = log, map[string]*tcp.Security{}, map[string]*security.Credentials{}
	listeners, err := security.Read(cfg, entries)
	if err != nil {
		return err
	}
	g.rights, _ = access.SettingsOf(cfg) // security.Read has looked at it
	g.alone = aloneLogin(cfg, entries)
	for _, note := range security.Notes(cfg, entries, listeners) {
		log.Warn("a key of security does not do what it says", "key", note.Key, "reason", note.Why)
	}
	for _, l := range listeners {
		by := &tcp.Security{Names: l.TLS.Names, Logins: l.Logins, RefusedAfter: time.Duration(cfg.RefusedLoginMs) * time.Millisecond}
		g.own[l.Name] = l.Own
		if err := g.readProviders(l); err != nil {
			return fmt.Errorf("listener %s: %w", l.Name, err)
		}
		if l.Protocol.TLS() {
			if by.TLS, err = secure.Read(&l.TLS); err != nil {
				return fmt.Errorf("listener %s: %w", l.Name, err)
			}
			if problem := secure.Problem(by.TLS.Leaf()); problem != nil {
				log.Warn("other nodes may refuse this one", "listener", l.Name, "reason", problem.Error())
			}
		}
		g.listeners[l.Name] = by
	}
	return g.knowsItself(cfg)
}

// readProviders sees to the tokens that a listener takes, and to those that this node shows at others'.
// No provider is asked yet: a node starts without.
func (g *guard) readProviders(l *security.Listener) error {
	if l.Logins != nil && l.Logins.Issuer != nil {
		keys, err := oauth.NewKeys(l.Logins.Issuer, g.log.With("listener", l.Name))
		if err != nil {
			return err
		}
		l.Logins.Verify, g.issuers = keys.Verify, append(g.issuers, keys)
	}
	if err := g.readKeytab(l); err != nil {
		return err
	}
	return sasl.Equip(l.Own)
}

// getKeys keeps the keys of identity providers current until the context ends.
func (g *guard) getKeys(ctx context.Context) {
	for _, keys := range g.issuers {
		go keys.Run(ctx)
	}
}

// listenerOf is the listener of other nodes that a lane goes to.
func listenerOf(cfg *config.Node, lane contract.Lane) string {
	if lane < contract.LaneVerify {
		return cfg.ControllersListener()
	}
	return cfg.InterBroker
}

// renewEvery is how often files of certificates are looked at. Who swaps a symbolic link, as Kubernetes does, is seen by that too.
const renewEvery = 30 * time.Second

// watch reads certificates anew when their files change.
func (g *guard) watch(ctx context.Context) {
	tick := time.NewTicker(renewEvery)
	defer tick.Stop()
	for {
		g.warnOfEnds()
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			g.renew()
		}
	}
}

func (g *guard) renew() {
	g.reloadKeytabs()
	for name, by := range g.listeners { // any order: each by itself
		if by.TLS != nil {
			by.TLS.Renew(g.log, name)
		}
	}
}

// RenewCertificates reads the files of certificates anew now, if they have changed.
func (n *Node) RenewCertificates() { n.guard.renew() }

// warnOfEnds tells when a certificate ends soon: a month, a week and a day ahead.
func (g *guard) warnOfEnds() {
	for name, by := range g.listeners { // any order: each by itself
		if by.TLS == nil || by.TLS.Leaf() == nil {
			continue
		}
		end, whom := by.TLS.Ends()
		ahead := 0
		for _, days := range []int{30, 7, 1} {
			if time.Until(end) < time.Duration(days)*24*time.Hour {
				ahead = days
			}
		}
		if last, _ := g.warned.Swap(name, ahead); ahead > 0 && last != ahead {
			g.log.Warn("the certificate ends soon: clients will be refused then", "listener", name, "ends",
				end.Format(time.RFC3339), "certificate", whom)
		}
	}
}

// CertificateEnds returns when the certificate of each listener ends that has one, or an authority
// that vouches for it.
func (n *Node) CertificateEnds() map[string]time.Time {
	ends := map[string]time.Time{}
	for name, by := range n.guard.listeners {
		if by.TLS != nil && by.TLS.Leaf() != nil {
			ends[name], _ = by.TLS.Ends()
		}
	}
	return ends
}
