// Package drill is the last phase of a simulated run. On the cluster that the faults have left behind, one client sends
// every kind of request: first with all nodes healthy, then while one node is out, and again after it has returned.
// Nothing else disturbs the cluster, so every error, delay and metadata change needs a cause that the drill knows. Five
// oracles apply to all requests: Start reading at Start.
//
//	deadline      a request or a recovery finishes within its bound once the nodes that it needs are healthy
//	no-cause      a valid request does not fail while the nodes that it needs are healthy
//	waste         requests are fast, an idle cluster stays idle, and an outage affects only the node that is out
//	precondition  a request that meets the condition of a documented rejection gets that error
//	content       a response has everything that it should have, and nothing else
//
// The drill is written as sequential code. It runs as a coroutine that the event loop of the simulator resumes.
package drill

import (
	"fmt"
	"iter"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/prng"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/inject"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// Time is virtual time.
type Time = clock.Time

const (
	millisecond = clock.Millisecond
	second      = clock.Second
	never       = Time(1 << 60)

	// pollInterval is how often the drill looks at a state that it waits for.
	pollInterval = 20 * millisecond
)

// Drill is the drill of one run.
type Drill struct {
	w     *inject.Injector
	rng   prng.Source
	actor cluster.ActorID

	resume func() (struct{}, bool)
	cancel func()
	yield  func(struct{}) bool

	idle   map[*cluster.Node][]*conn // connections without a request in flight
	outage outage
	// settled is when the last cause of errors and delays ends: an outage, or a metadata change of the drill itself.
	settled Time
	names   int // topics, groups and transactional IDs that were named so far

	orders *topic // lives as long as the drill
	writer producer
	denied map[kmsg.Key]permission // what the denied user of each request type lacks
}

// stopped unwinds the coroutine when the run has ended.
type stopped struct{}

// Start begins a drill, and returns nil if the run has none. The drill ends by entering PhaseStop.
func Start(w *inject.Injector) *Drill {
	if !w.Opt.Drills() || w.Cfg.BlackBox || w.Refusal != nil {
		return nil
	}
	d := &Drill{w: w, rng: scenario.Source(w.Opt.Seed, scenario.ForDrill+1), idle: map[*cluster.Node][]*conn{}}
	d.actor = w.AddActor(d)
	for _, ch := range w.Links { // this fault can last longer than the phases between the faults and the drill
		ch.EndHalfOpen()
	}
	d.resume, d.cancel = iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			if cause := recover(); cause != nil && cause != (stopped{}) {
				panic(cause)
			}
		}()
		d.yield = yield
		d.run()
		d.disconnect()
		w.Phases.Enter(cluster.PhaseStop)
	})
	w.WakeAt(w.Now, d.actor)
	return d
}

// Wake implements cluster.Actor.
func (d *Drill) Wake() { d.resume() }

// Close releases the coroutine of a drill that did not finish. d may be nil.
func (d *Drill) Close() {
	if d != nil {
		d.cancel()
	}
}

func (d *Drill) run() {
	for _, ch := range d.w.OpenLinks() {
		if ch.From == nil && Time(ch.Net.StalledUntil()) > d.w.Now { // it may hold a request of the run's operators
			ch.Reset(true)
		}
	}
	if !d.awaitHealthy() {
		d.w.Reach(mark.DrillSkipped)
		return
	}
	d.removeDefaultQuotas()
	d.createUsers()
	d.orders = d.createTopic(int32(len(d.brokers())), d.replicationFactor())
	d.writer = d.newProducer()
	d.electPreferred()
	d.round()
	if !d.planOutage() {
		checkBackgroundWork(d)
		d.watchIdle()
		d.lastRound()
		return
	}
	d.note("%s of %s", d.outage.kind, d.outage.node.Name)
	inFlight := []func(){d.produceDuringFailure, d.alterDuringFailure}
	if d.w.Groups != nil {
		inFlight = append(inFlight, d.commitDuringFailure, d.expireDuringFailure, d.expireDuringFailure)
	}
	if d.w.Txns != nil {
		inFlight = append(inFlight, d.transactDuringFailure, d.transactDuringFailure)
	}
	scenario.Pick(&d.rng, inFlight...)()
	d.settle()
	d.round()
	d.watchIdle()
	d.endOutage()
	if d.rng.IntN(2) == 0 || !d.awaitRebalance() {
		d.electPreferred()
	}
	checkRecords(d)
	checkBackgroundWork(d)
	d.lastRound()
}

// lastRound runs the checks that must not change the earlier part of a drill, on which recorded seeds depend.
func (d *Drill) lastRound() {
	checkControllers(d)
	checkAssignors(d)
}

// round runs a random selection of the checks, and always those of the records.
func (d *Drill) round() {
	d.settle()
	checkRecords(d)
	for _, check := range []func(*Drill){checkBrokerRejections, checkISRRejections, checkElectionRejections,
		checkVoterRejections, checkUsers, checkBrokerConfigs, checkFetchLimits, checkPaging,
		checkDuplicateWindow, checkStaticMember, checkReconciliation, checkOffsets, checkTimestamps,
		checkAssignedTopic, checkRolling, checkEpochBump, checkImplicitTransaction, checkPendingOffsets,
		checkRewriting, checkGrowingTopic, checkSubscriptionChange} {
		if d.rng.IntN(3) == 0 {
			d.settle()
			check(d)
		}
	}
	for _, check := range []func(*Drill){checkLongPoll, checkProduceRejections, checkReadRejections, checkMinInsync,
		checkDescriptions, checkAdminRejections, checkClassicGroup, checkConsumerGroup, checkTransaction,
		checkQuota, checkDeleteRecords, checkTopicLifecycle, checkReassignment, checkRebalance,
		checkLogDirMove, checkFencing, checkFeatureUpdate, checkRackFetch} {
		if d.rng.IntN(2) == 0 {
			check(d)
		}
	}
}

// await runs the simulation until a condition holds, and reports false if the time comes first.
func (d *Drill) await(until Time, holds func() bool) bool {
	for next := Time(0); ; {
		d.followOutage()
		if holds() {
			return true
		}
		if d.w.Now >= until {
			return false
		}
		if d.w.Now >= next {
			next = min(until, d.w.Now+pollInterval, max(d.outage.due(), d.w.Now+1))
			d.w.WakeAt(next, d.actor)
		}
		if !d.yield(struct{}{}) {
			panic(stopped{})
		}
	}
}

func (d *Drill) sleep(span Time) { d.await(d.w.Now+span, func() bool { return false }) }

// settle waits until no error or delay has a cause.
func (d *Drill) settle() { d.await(never, func() bool { return d.w.Now >= d.settled }) }

// within fails the run unless a state is reached in time. missing describes what is not there yet, or returns "".
func (d *Drill) within(bound Time, missing func() string) {
	if !d.await(d.w.Now+bound, func() bool { return missing() == "" }) {
		d.fail("deadline", "after %s, %s", bound, missing())
	}
}

// fail ends the run. If the oracle is silenced, only the drill ends.
func (d *Drill) fail(oracle, format string, args ...any) {
	outcome := cluster.Liveness
	if oracle == "precondition" || oracle == "content" {
		outcome = cluster.Correctness
	}
	d.w.Fail(outcome, oracle, fmt.Sprintf(format, args...)+"; "+d.outage.describe(d.w.Now))
	if d.w.Failure == nil {
		d.w.Phase = cluster.PhaseDone
	}
	panic(stopped{})
}

// equal fails the run if a part of a response differs from the drill's model. It compares the printed values.
func (d *Drill) equal(what string, got, want any) {
	if g, w := fmt.Sprint(got), fmt.Sprint(want); g != w {
		d.fail("content", "%s: got %s, expected %s", what, g, w)
	}
}

func (d *Drill) note(format string, args ...any) { d.w.Note("drill", fmt.Sprintf(format, args...)) }

func (d *Drill) newName() string {
	d.names++
	return fmt.Sprint("drill-", d.names)
}

// image returns the newest committed metadata.
func (d *Drill) image() *image.Image {
	if d.w.Alone() {
		return d.w.Nodes[0].P.View.Image
	}
	return d.w.Newest
}
