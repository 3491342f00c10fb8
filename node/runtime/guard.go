package runtime

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"odradek/core/access"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/security"
)

// guard is what protects connections, by the names of listeners: of those that come, and of those that this node makes to the listener of that name of others.
type guard struct {
	log      *slog.Logger
	current  atomic.Pointer[map[string]*protection] // by listener; replaced as a whole
	alone    *security.Credentials                  // aloneLogin
	rights   *access.Settings                       // nil: everybody may do everything
	warned   sync.Map                               // listener → days ahead of which its owner was told last
	visitors visitors

	groups        *security.GroupReader // may be nil
	groupDenyOpen bool                  // watchGroupDeny has logged its warning
}

// read reads what the configuration says of each listener, and the files that it names. A listener with unusable
// files is left broken: see checkStaticListeners.
func (g *guard) read(cfg *config.Node, entries []config.Entry, log *slog.Logger) error {
	g.log = log
	listeners, err := security.Read(cfg, entries)
	if err != nil {
		return err
	}
	g.rights, _ = access.SettingsOf(cfg) // security.Read has looked at it
	g.groups, _ = security.NewGroupReader(cfg)
	g.alone = aloneLogin(cfg, entries)
	for _, note := range security.Notes(cfg, entries, listeners) {
		log.Warn("a key of security does not do what it says", "key", note.Key, "reason", note.Why)
	}
	for _, l := range listeners {
		p, err := g.protect(cfg, cfg.ListenerSpec(l.Name, nil), l)
		if err == nil && p.TLS != nil {
			g.warnOfCertificate(l.Name, p.TLS)
		}
		g.set(l.Name, p)
	}
	return g.knowsItself(cfg)
}

// getKeys keeps the keys of identity providers current until the context ends.
func (g *guard) getKeys(ctx context.Context) {
	for _, p := range g.sorted() {
		p.refreshKeys(ctx)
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

// watch calls renew periodically, and warns of certificates that expire soon.
func (g *guard) watch(ctx context.Context, renew func()) {
	tick := time.NewTicker(renewEvery)
	defer tick.Stop()
	for {
		g.warnOfEnds()
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			renew()
		}
	}
}

func (g *guard) renew() {
	g.reloadKeytabs()
	for name, by := range g.listeners() { // any order: each by itself
		if by.TLS != nil {
			by.TLS.Renew(g.log, name)
		}
	}
}

// RenewCertificates reads the files of certificates anew now, if they have changed.
// It also retries dynamic properties that could not be applied.
func (n *Node) RenewCertificates() {
	n.guard.renew()
	n.dynamic.retry()
}

// warnOfEnds tells when a certificate ends soon: a month, a week and a day ahead.
func (g *guard) warnOfEnds() {
	for name, by := range g.listeners() { // any order: each by itself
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
	for name, by := range n.guard.listeners() {
		if by.TLS != nil && by.TLS.Leaf() != nil {
			ends[name], _ = by.TLS.Ends()
		}
	}
	return ends
}
