package availability

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"odradek/internal/e2e/ledger"
)

const (
	// tickInterval is the time between two ticks. In a tick, each application sends to both topics, and then to the
	// kept topic again without waiting.
	tickInterval = 200 * time.Millisecond
	// recordsAround is the number of records in each kept topic that are sent before and after the event.
	recordsAround = 20
	// clientPatience is the time after which a client that makes no progress is recorded as stuck.
	clientPatience = time.Minute
)

var (
	matrixSettings = []string{"min.insync.replicas=2", "auto.create.topics.enable=false",
		"group.initial.rebalance.delay.ms=0", "offsets.topic.replication.factor=3", "offsets.topic.num.partitions=1"}
	// noFailoverSettings keep the leaders in place, however busy the machine is.
	noFailoverSettings = []string{"broker.session.timeout.ms=120000", "controller.quorum.fetch.timeout.ms=10000",
		"replica.lag.time.max.ms=120000", noDemotion}
)

// round is one event in a cluster of its own, with one application for each variant.
type round struct {
	cluster
	event        event
	patience     time.Duration
	applications []*application
	// The roles before the event. The leader and the active controller each lead half of the partitions.
	leader, controller, coordinator *node
	firstAfterEvent                 int // the number of the first record that was sent after the event

	mu      sync.Mutex // guards the fields below, and is held during a tick
	sending bool
	next    int // the number of the next record
}

func (r *round) run(ctx context.Context, variants []variant, settings []string) ([]ledger.Result, error) {
	if err := r.start(ctx, 3, settings); err != nil {
		return nil, err
	}
	for _, v := range variants {
		r.applications = append(r.applications, newApplication(v))
	}
	for _, step := range []func(context.Context) error{r.assignRoles, r.startApplications, r.warmUp, r.passEvent} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	var unreached []error
	if reached := r.event.reached; reached != nil {
		unreached = r.awaitEach(ctx, func(ctx context.Context, a *application) error { return reached(r, ctx, a) })
	}
	if err := errors.Join(r.stopTraffic(ctx), r.readTopics(ctx, r.topics(keptTopic, changedTopic))); err != nil {
		return nil, err
	}
	if err := r.settle(ctx, (*ledger.Ledger).Unread); err != nil {
		return nil, err
	}
	results := make([]ledger.Result, len(variants))
	for i, a := range r.applications {
		a.account(func(l *ledger.Ledger) { results[i] = l.Result() })
		if unreached != nil && unreached[i] != nil {
			results[i].NotExercised = unreached[i].Error()
		}
	}
	return results, nil
}

func (r *round) startApplications(ctx context.Context) error {
	if err := r.createTopics(ctx, r.topics(keptTopic, changedTopic)); err != nil {
		return err
	}
	for _, a := range r.applications {
		if err := a.start(&r.cluster, r.event.metadataAge); err != nil {
			return err
		}
	}
	ctx, stop := context.WithCancel(ctx)
	r.onClose(stop)
	go func() {
		for ticks := time.Tick(tickInterval); ctx.Err() == nil; <-ticks {
			r.mu.Lock()
			if r.sending {
				r.tick()
			}
			r.mu.Unlock()
		}
	}()
	return nil
}

// tick sends the next records. The caller holds r.mu.
func (r *round) tick() {
	// With a common key, a client that hashes keys puts all three records into partitions of the same leader.
	for _, a := range r.applications {
		a.send(r.next, r.next, 2)
		a.send(r.next+1, r.next, 1)
	}
	r.next += 2
}

// setSending starts or stops the ticks, and returns the number of the next record.
func (r *round) setSending(sending bool) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sending = sending
	return r.next
}

// warmUp waits until all applications write and read, and have no backlog from their start.
func (r *round) warmUp(ctx context.Context) error {
	r.setSending(true)
	err := r.await(ctx, pollInterval, func(context.Context) (err error) {
		for _, a := range r.applications {
			a.account(func(l *ledger.Ledger) {
				if !l.Working() && a.running() {
					err = fmt.Errorf("%v does not write and read; see %s", a, a.log)
				}
			})
		}
		return err
	})
	if err != nil {
		return err
	}
	for _, a := range r.applications {
		if !a.running() {
			return fmt.Errorf("%v has exited before the event; see %s", a, a.log)
		}
	}
	return errors.Join(sleep(ctx, clientTimers), r.sendMore(ctx), r.stopTraffic(ctx), r.restoreLeaders(ctx))
}

// passEvent lets the event happen under traffic, unless the event itself stops the traffic.
func (r *round) passEvent(ctx context.Context) error {
	mark := func(set func(*ledger.Ledger, time.Time)) {
		for _, a := range r.applications {
			a.account(func(l *ledger.Ledger) { set(l, time.Now()) })
		}
	}
	mark((*ledger.Ledger).BeginEvent)
	r.setSending(true)
	if err := r.event.happen(r, ctx); err != nil {
		return err
	}
	mark((*ledger.Ledger).EndEvent)
	r.firstAfterEvent = r.setSending(true)
	return r.sendMore(ctx)
}

// sendMore waits until the clients have answered the next recordsAround writes. The traffic continues meanwhile.
func (r *round) sendMore(ctx context.Context) error {
	limit := r.setSending(true) + recordsAround
	for ctx.Err() == nil && r.setSending(true) < limit {
		time.Sleep(tickInterval)
	}
	return r.settle(ctx, func(l *ledger.Ledger) int { return l.Unanswered(limit) })
}

func (r *round) stopTraffic(ctx context.Context) error {
	r.setSending(false)
	return r.settle(ctx, func(l *ledger.Ledger) int { return l.Unanswered(math.MaxInt) })
}

// settle waits until no application has outstanding records. A client that exits or exhausts the patience does not
// fail the round, because its ledger shows the records as stuck.
func (r *round) settle(ctx context.Context, outstanding func(*ledger.Ledger) int) error {
	r.awaitEach(ctx, func(_ context.Context, a *application) (err error) {
		a.account(func(l *ledger.Ledger) {
			if count := outstanding(l); count > 0 {
				err = fmt.Errorf("%d records are outstanding", count)
			}
		})
		return err
	})
	return errors.Join(ctx.Err(), r.failure())
}

// awaitEach repeats a check for each application until it succeeds, the application exits, or the patience ends. It
// returns the last error of each application.
func (r *round) awaitEach(ctx context.Context, check func(context.Context, *application) error) []error {
	ctx, cancel := context.WithTimeout(ctx, r.patience)
	defer cancel()
	errs := make([]error, len(r.applications))
	var checks sync.WaitGroup
	for i, a := range r.applications {
		checks.Go(func() {
			for errs[i] = check(ctx, a); errs[i] != nil && a.running() && ctx.Err() == nil; errs[i] = check(ctx, a) {
				time.Sleep(pollInterval)
			}
		})
	}
	checks.Wait()
	return errs
}
