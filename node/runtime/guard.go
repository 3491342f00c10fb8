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

// guard holds the security settings of each listener. They apply to incoming connections, and to this node's
// connections to the listener of the same name on other nodes.
type guard struct {
	log             *slog.Logger
	current         atomic.Pointer[map[string]*protection] // keyed by listener name; replaced atomically
	singleNodeLogin *security.Credentials                  // see singleNodeCredentials
	rights          *access.Settings                       // nil without an authorizer
	// By listener, the threshold in days of the last expiry warning.
	warned    sync.Map
	passwords passwordVerifier

	groups        *security.GroupReader // may be nil
	groupDenyOpen bool                  // watchGroupDeny has logged its warning
}

// read loads the security settings of each listener, and the files that they name. A listener with unusable files is
// marked as broken; see checkStaticListeners.
func (g *guard) read(cfg *config.Node, entries []config.Entry, log *slog.Logger) error {
	g.log = log
	listeners, err := security.Read(cfg, entries)
	if err != nil {
		return err
	}
	g.rights, _ = access.SettingsOf(cfg) // security.Read has validated the settings.
	g.groups, _ = security.NewGroupReader(cfg)
	g.singleNodeLogin = singleNodeCredentials(cfg, entries)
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
	return g.checkOwnPrincipal(cfg)
}

// refreshKeys keeps the signing keys of identity providers current until the context is done.
func (g *guard) refreshKeys(ctx context.Context) {
	for _, p := range g.sorted() {
		p.refreshKeys(ctx)
	}
}

// listenerOf returns the name of the listener on other nodes that a connection of the given kind uses.
func listenerOf(cfg *config.Node, lane contract.Lane) string {
	if lane < contract.LaneVerify {
		return cfg.ControllersListener()
	}
	return cfg.InterBroker
}

// renewInterval is how often the certificate files are checked for changes. Polling also detects a swapped symbolic
// link, which is how Kubernetes updates secrets.
const renewInterval = 30 * time.Second

// watch calls renew periodically, and warns of certificates that expire soon.
func (g *guard) watch(ctx context.Context, renew func()) {
	tick := time.NewTicker(renewInterval)
	defer tick.Stop()
	for {
		g.warnOfExpiry()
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
	for name, by := range g.listeners() { // any order: independent
		if by.TLS != nil {
			by.TLS.Renew(g.log, name)
		}
	}
}

// RenewCertificates reloads the certificate files now, if they have changed. It also retries dynamic properties that
// could not be applied.
func (n *Node) RenewCertificates() {
	n.guard.renew()
	n.dynamic.retry()
}

// warnOfExpiry logs a warning a month, a week and a day before a certificate expires.
func (g *guard) warnOfExpiry() {
	for name, by := range g.listeners() { // any order: independent
		if by.TLS == nil || by.TLS.Leaf() == nil {
			continue
		}
		end, subject := by.TLS.Ends()
		ahead := 0
		for _, days := range []int{30, 7, 1} {
			if time.Until(end) < time.Duration(days)*24*time.Hour {
				ahead = days
			}
		}
		if last, _ := g.warned.Swap(name, ahead); ahead > 0 && last != ahead {
			g.log.Warn("the certificate ends soon: clients will be refused then", "listener", name, "ends",
				end.Format(time.RFC3339), "certificate", subject)
		}
	}
}

// CertificateEnds returns the expiry time of each listener's certificate, or that of a CA in its chain if that is
// earlier.
func (n *Node) CertificateEnds() map[string]time.Time {
	ends := map[string]time.Time{}
	for name, by := range n.guard.listeners() {
		if by.TLS != nil && by.TLS.Leaf() != nil {
			ends[name], _ = by.TLS.Ends()
		}
	}
	return ends
}
