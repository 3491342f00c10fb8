package runtime

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/internal/base/trouble"
	"odradek/net/secure"
	"odradek/node/settings/providers"
)

// reconfigurer applies the dynamic properties that need files, sockets or name resolution: listeners, their keystores
// and truststores, and max.connections.per.ip.overrides. One goroutine does all of that work, so that it never delays
// the core.
type reconfigurer struct {
	n         *Node
	static    []config.Entry // with passwords
	providers *providers.Set

	wake    chan struct{}
	jobs    chan func()
	done    chan struct{} // closed when the goroutine has ended
	running atomic.Bool
	failure atomic.Pointer[trouble.Trouble] // nil if all stored properties have been applied

	mu        sync.Mutex
	requested int64    // the number of calls to request
	applied   int64    // the value of requested when the last update started
	touched   []string // properties that were set, perhaps to their old value

	// Only the reconfigurer's goroutine uses the following fields, except for Start before that goroutine runs.
	starting  bool
	listening *config.Node // has the last valid value of listeners
	perIP     []config.HostLimit
}

func (r *reconfigurer) init(n *Node, static []config.Entry) (err error) {
	r.n, r.static, r.listening, r.perIP = n, static, n.cfg, n.cfg.PerIP
	r.wake, r.jobs, r.done = make(chan struct{}, 1), make(chan func()), make(chan struct{})
	r.providers, err = providers.New(static, os.Environ())
	return err
}

// start opens the broker's listeners with the stored properties applied, and then follows the metadata until the
// context ends. It fails if a listener of the configuration file cannot open.
func (r *reconfigurer) start(ctx context.Context) error {
	r.starting = true
	if err := r.apply(ctx, nil); err != nil {
		return err
	}
	r.starting = false
	r.running.Store(true)
	go r.run(ctx)
	return nil
}

// request schedules an update that applies the latest metadata. It does not block.
func (r *reconfigurer) request(touched ...string) {
	r.mu.Lock()
	r.requested++
	r.touched = append(r.touched, touched...)
	r.mu.Unlock()
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

func (r *reconfigurer) pending() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.applied != r.requested
}

func (r *reconfigurer) run(ctx context.Context) {
	defer close(r.done)
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.wake:
			r.applyPending(ctx)
		case job := <-r.jobs:
			r.applyPending(ctx)
			job()
		}
	}
}

func (r *reconfigurer) applyPending(ctx context.Context) {
	r.mu.Lock()
	requested, applied, touched := r.requested, r.applied, r.touched
	r.touched = nil
	r.mu.Unlock()
	if requested == applied {
		return
	}
	_ = r.apply(ctx, touched) // only a starting node gets an error
	r.mu.Lock()
	r.applied = requested
	r.mu.Unlock()
}

// retry schedules another attempt if the last one failed.
func (r *reconfigurer) retry() {
	if r.failure.Load() != nil {
		r.request()
	}
}

// apply applies the dynamic properties in the published metadata, as far as that is possible.
func (r *reconfigurer) apply(ctx context.Context, touched []string) error {
	n, img := r.n, r.n.Image()
	stored := config.ListenerEntries(config.Entries(img, image.ResourceBroker, strconv.Itoa(int(n.cfg.NodeID))))
	p := r.plan(stored, touched)
	r.listening = p.cfg
	if err := r.applyPerIP(n.cfg.At(img).PerIP); err != nil {
		p.problems = append(p.problems, err)
	}
	for _, l := range p.remove {
		n.server.Remove(l.spec.Name)
		n.guard.set(l.spec.Name, nil)
		n.log.Info("listener-removed", "listener", l.spec.Name)
	}
	for _, u := range p.update {
		r.replaceStores(u)
	}
	for _, l := range p.open {
		err := r.open(ctx, l)
		if err != nil && r.starting && slices.Contains(n.cfg.Listeners, l.spec.Listener) {
			return errors.Join(append(p.problems, unbound(err))...)
		} else if err != nil {
			n.guard.set(l.spec.Name, nil)
			p.problems = append(p.problems, err)
		}
	}
	r.report(p.problems)
	return nil
}

func (r *reconfigurer) applyPerIP(limits []config.HostLimit) error {
	if slices.Equal(limits, r.perIP) {
		return nil
	}
	byAddress, err := resolve(limits)
	if err == nil {
		r.perIP = limits
		r.n.server.LimitAddresses(byAddress)
	}
	return err
}

func (r *reconfigurer) replaceStores(u storeUpdate) {
	next := *u.old
	next.spec = u.spec
	r.n.guard.set(u.spec.Name, &next)
	if u.stores != nil {
		next.TLS.Replace(u.stores)
		r.n.log.Info("new certificates are in use", "listener", u.spec.Name, "until",
			next.TLS.Leaf().NotAfter.Format(time.RFC3339))
	}
}

func (r *reconfigurer) open(ctx context.Context, l *listenerSecurity) error {
	if l.broken != nil {
		return l.broken
	}
	n, name := r.n, l.spec.Name
	old := n.guard.listeners()[name]
	if l != old {
		l.refreshKeys(ctx)
		n.guard.set(name, l)
	}
	if err := n.server.Open(l.address(), l.Security); err != nil {
		return err
	}
	if r.isDefaultListener(l.spec.Listener) {
		n.acceptIPv6Loopback(name)
	}
	if old == nil {
		n.log.Info("listener-added", "listener", name, "address", l.address(), "protocol", l.spec.Protocol.String())
	}
	if l != old && l.TLS != nil {
		n.guard.warnOfCertificate(name, l.TLS)
	}
	if !r.starting {
		n.guard.warnAboutInsecureListeners([]*listenerSecurity{l}, n.Image())
	}
	return nil
}

// report publishes the errors of stored properties that could not be applied. It logs each distinct failure once.
func (r *reconfigurer) report(problems []error) {
	if len(problems) == 0 {
		if r.failure.Swap(nil) != nil {
			r.n.log.Info("dynamic-config-applied")
		}
		return
	}
	var reasons []string
	for _, err := range problems {
		reasons = append(reasons, err.Error())
	}
	reason := strings.Join(reasons, "; ")
	t := trouble.ConfigNotApplied(int32(r.n.cfg.NodeID), reason)
	if last := r.failure.Load(); last == nil || last.Text != t.Text {
		t.Since = time.Now()
		r.failure.Store(&t)
		r.n.log.Error("dynamic-config-failed", "reason", reason)
	}
}

// jobTimeout bounds how long a request waits for files and name resolution. It is below the default request timeout
// of clients, so that they get the reason.
const jobTimeout = 20 * time.Second

var (
	errNotReady   = errors.New("the node is starting or stopping; try again when it is ready")
	errJobTimeout = fmt.Errorf("the node could not validate the change within %v; check that the file systems of its "+
		"keystores and its DNS server respond", jobTimeout)
)

// do runs a job on the reconfigurer's goroutine, after all requested updates have been applied.
func (r *reconfigurer) do(job func() error) error {
	if !r.running.Load() {
		return errNotReady
	}
	timeout, result := time.NewTimer(jobTimeout), make(chan error, 1)
	defer timeout.Stop()
	for jobs := r.jobs; ; jobs = nil {
		select {
		case jobs <- func() { result <- job() }:
		case err := <-result:
			return err
		case <-r.done:
			return errNotReady
		case <-timeout.C:
			return errJobTimeout
		}
	}
}

func (g *guard) warnOfCertificate(listener string, c *secure.Certificates) {
	if problem := secure.Problem(c.Leaf()); problem != nil {
		g.log.Warn("other nodes may refuse this one", "listener", listener, "reason", problem.Error())
	}
}
