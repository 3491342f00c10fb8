package runtime

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/security"
	"odradek/core/security/access"
)

// guard holds the TLS, SASL and authorizer settings of a node, for each listener. They apply to incoming connections,
// and to this node's connections to the listener of the same name on other nodes.
type guard struct {
	log             *slog.Logger
	current         atomic.Pointer[map[string]*listenerSecurity] // keyed by listener name; replaced atomically
	singleNodeLogin *security.Credentials                        // see singleNodeCredentials
	authorizer      *access.Settings                             // nil without an authorizer
	// warned maps a listener name to the threshold, in days, of its last certificate expiry warning.
	warned    sync.Map
	passwords passwordVerifier

	groups          *security.GroupReader // may be nil
	groupDenyWarned bool                  // true once watchGroupDeny has logged its warning
}

// read loads the security settings of each listener, and the files that they name. A listener with unusable files is
// marked as broken; see checkStaticListeners.
func (g *guard) read(cfg *config.Node, entries []config.Entry, log *slog.Logger) error {
	g.log = log
	listeners, err := security.Read(cfg, entries)
	if err != nil {
		return err
	}
	g.authorizer, _ = access.SettingsOf(cfg) // security.Read has validated the settings.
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

// authorizerAt returns the settings with which the node enforces the ACLs of an image, or nil if it enforces none. Only
// the goroutine that runs the core calls it.
func (n *Node) authorizerAt(img *image.Image) *access.Settings {
	if n.guard.authorizer != nil || !n.served {
		return n.guard.authorizer
	}
	return access.SettingsAt(n.cfg, img)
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
		g.warnAboutExpiry()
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
	for name, listener := range g.listeners() { // any order: independent
		if listener.TLS != nil {
			listener.TLS.Renew(g.log, name)
		}
	}
}

// RenewCertificates reloads the certificate files now, if they have changed. It also retries dynamic properties that
// could not be applied.
func (n *Node) RenewCertificates() {
	n.guard.renew()
	n.dynamic.retry()
}

// warnAboutExpiry logs a warning a month, a week and a day before a certificate expires.
func (g *guard) warnAboutExpiry() {
	for name, listener := range g.listeners() { // any order: independent
		if listener.TLS == nil || listener.TLS.Leaf() == nil {
			continue
		}
		end, subject := listener.TLS.Ends()
		thresholdDays := 0
		for _, days := range []int{30, 7, 1} {
			if time.Until(end) < time.Duration(days)*24*time.Hour {
				thresholdDays = days
			}
		}
		if last, _ := g.warned.Swap(name, thresholdDays); thresholdDays > 0 && last != thresholdDays {
			g.log.Warn("the certificate ends soon: clients will be refused then", "listener", name, "ends",
				end.Format(time.RFC3339), "certificate", subject)
		}
	}
}

// CertificateEnds returns the expiry time of each listener's certificate, or that of a CA in its chain if that is
// earlier.
func (n *Node) CertificateEnds() map[string]time.Time {
	ends := map[string]time.Time{}
	for name, listener := range n.guard.listeners() {
		if listener.TLS != nil && listener.TLS.Leaf() != nil {
			ends[name], _ = listener.TLS.Ends()
		}
	}
	return ends
}
