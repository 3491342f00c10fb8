package runtime

import (
	"fmt"
	"os"
	"slices"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/net/secure"
)

// listenerPlan lists the changes that make the listeners match a set of dynamic properties. Creating a plan reads files
// but changes nothing.
type listenerPlan struct {
	cfg      *config.Node // with the dynamic listeners
	remove   []*listenerSecurity
	open     []*listenerSecurity // listeners that are not open yet
	update   []storeUpdate
	problems []error // a listener with a problem is left unchanged
}

// storeUpdate replaces the keystore and truststore of an open listener.
type storeUpdate struct {
	old    *listenerSecurity
	spec   config.ListenerSpec
	stores *secure.Certificates
}

// plan compares the listeners with the dynamic properties in stored. If touched names a property of a listener, the
// plan reloads that listener's keystore and truststore even if no value has changed.
func (r *reconfigurer) plan(stored []config.Entry, touched []string) *listenerPlan {
	n, p := r.n, new(listenerPlan)
	var err error
	if p.cfg, err = n.cfg.WithListeners(stored); err != nil {
		p.cfg, p.problems = r.listening, append(p.problems, err)
	}
	names := security.ListenerNames(p.cfg)
	for _, name := range names {
		spec := p.cfg.ListenerSpec(name, stored)
		switch old := n.guard.listeners()[name]; {
		case old == nil || r.starting && slices.Contains(n.cfg.Listeners, old.spec.Listener):
			err = r.planOpen(p, spec, old)
		case !old.spec.Equal(&spec) || slices.ContainsFunc(touched, spec.Owns):
			err = r.planUpdate(p, spec, old)
		default:
			continue
		}
		if err != nil {
			p.problems = append(p.problems, err)
		}
	}
	for _, old := range n.guard.sorted() {
		if !slices.Contains(names, old.spec.Name) {
			p.remove = append(p.remove, old)
		}
	}
	return p
}

// planOpen prepares a listener that is not open. static holds its security settings from the configuration file, or is
// nil. If the dynamic properties are unusable, the listener opens with the static settings.
func (r *reconfigurer) planOpen(p *listenerPlan, spec config.ListenerSpec, static *listenerSecurity) error {
	if static != nil && static.spec.Equal(&spec) {
		p.open = append(p.open, static)
		return nil
	}
	var next *listenerSecurity
	err := r.withSettings(p.cfg, &spec, func(l *security.Listener) (err error) {
		if next, err = r.n.guard.protect(p.cfg, spec, l); err != nil {
			return err
		}
		if next.TLS != nil && !r.starting {
			if err := next.TLS.CheckValidity(); err != nil {
				return fmt.Errorf("listener %s: %w", spec.Name, err)
			}
		}
		return r.n.guard.checkAnonymous(next)
	})
	if err != nil {
		next = static
	}
	if next != nil {
		p.open = append(p.open, next)
	}
	return err
}

func (r *reconfigurer) planUpdate(p *listenerPlan, spec config.ListenerSpec, old *listenerSecurity) error {
	if err := old.spec.CheckUpdate(&spec, r.static); err != nil {
		return err
	}
	u := storeUpdate{old: old, spec: spec}
	if old.TLS == nil {
		p.update = append(p.update, u)
		return nil
	}
	cfg := r.n.cfg
	rules := secure.Replacement{BetweenNodes: spec.Name == cfg.InterBroker || spec.Name == cfg.ControllersListener()}
	rules.AllowSubjectChange, rules.AllowAltNameRemoval = spec.AllowsCertificateChanges(r.static)
	return r.withSettings(p.cfg, &spec, func(l *security.Listener) (err error) {
		// At startup, skip the comparison with the old keystore. The node checked it when the values were stored.
		if u.stores, err = secure.Read(&l.TLS); err == nil && !r.starting {
			err = old.TLS.CheckReplacement(u.stores, rules)
		}
		if err != nil {
			return fmt.Errorf("listener %s: %w", spec.Name, err)
		}
		p.update = append(p.update, u)
		return nil
	})
}

// withSettings resolves the config provider references of a listener, and calls use with the listener's settings. It
// redacts the resolved values from the error.
func (r *reconfigurer) withSettings(cfg *config.Node, spec *config.ListenerSpec,
	use func(*security.Listener) error) error {
	resolved, err := r.providers.ResolveDynamic(spec.Stored)
	if err != nil {
		return err
	}
	l, err := security.ReadListener(cfg, slices.Concat(r.static, resolved.Entries), spec.Name)
	if err == nil {
		err = checkRegularFiles(l)
	}
	if err == nil {
		err = use(l)
	}
	return resolved.Redact(err)
}

// checkRegularFiles rejects pipes and devices, because reading one could block all later changes.
func checkRegularFiles(l *security.Listener) error {
	paths := []string{l.TLS.Keys.Location, l.TLS.Trusted.Location}
	if l.Logins != nil && l.Logins.Kerberos != nil {
		paths = append(paths, l.Logins.Kerberos.Keytab)
	}
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
			return fmt.Errorf("listener %s: %s is not a regular file", l.Name, path)
		}
	}
	return nil
}

// probe checks that the new listeners can bind their addresses.
func (r *reconfigurer) probe(p *listenerPlan) error {
	for i, l := range p.open {
		port := l.spec.Port
		samePort := func(other *listenerSecurity) bool { return port != 0 && other.spec.Port == port }
		if slices.ContainsFunc(p.open[:i], samePort) {
			return fmt.Errorf("listeners uses port %d twice; give listener %s another port", port, l.spec.Name)
		}
		if slices.ContainsFunc(p.remove, samePort) { // the change releases the port
			continue
		}
		if err := r.n.server.Probe(l.address()); err != nil {
			return fmt.Errorf("%w; choose a free port and an address of this broker's machine", err)
		}
	}
	return nil
}

func (p *listenerSecurity) address() string { return addresses([]config.Listener{p.spec.Listener})[0] }
