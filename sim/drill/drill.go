// Package drill is the last phase of some simulated runs, and checks how soon the cluster does its work. One client
// sends valid requests: first with all nodes healthy, then while one node is unavailable, and again after it has
// returned. Nothing else disturbs the cluster, so every delay and metadata change needs a cause that the drill knows.
// The reference model checks the responses. Start reading at Start.
//
//	deadline  a request, a periodic job or a recovery finishes in time once the nodes that it needs are healthy
//	no-cause  a valid request succeeds if the nodes that it needs are healthy, and an outage affects no other node
//	content   periodic jobs and moves leave exactly the expected records, segments and directories
//
// The profile half-dead has its own drill, in halfdead.go.
//
// The drill is written as sequential code. It runs as a coroutine that the event loop of the simulator resumes.
package drill

import (
	"fmt"

	"odradek/core/base/prng"
	"odradek/core/image"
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

	coroutine *cluster.Coroutine

	idle   map[*cluster.Node][]*conn // connections without a request in flight
	outage outage
	// stableAt is the time at which the last known cause of errors and delays ends. Such a cause is an outage, or a
	// metadata change that the drill itself made.
	stableAt  Time
	nameCount int // number of names generated for topics, groups and transactional IDs

	monitor func() // is called whenever the drill waits; may be nil

	mainTopic *topic // exists for the whole drill
	writer    producer
}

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
	d.coroutine = cluster.NewCoroutine(func() {
		d.run()
		d.disconnect()
		w.Phases.Enter(cluster.PhaseStop)
	})
	w.WakeAt(w.Now, d.actor)
	return d
}

// Wake implements cluster.Actor.
func (d *Drill) Wake() { d.coroutine.Resume() }

// Close releases the coroutine of a drill that did not finish. d may be nil.
func (d *Drill) Close() {
	if d != nil {
		d.coroutine.Cancel()
	}
}

func (d *Drill) run() {
	if d.w.Opt.HalfDead.Kind != "" {
		d.runHalfDead()
		return
	}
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
	d.mainTopic = d.createTopic(int32(len(d.brokers())), d.replicationFactor())
	d.writer = d.newProducer()
	d.electPreferred()
	d.runChecks()
	if !d.planOutage() {
		checkBackgroundWork(d)
		checkControllers(d)
		return
	}
	d.note("%s of %s", d.outage.kind, d.outage.node.Name)
	inFlight := []func(){d.produceDuringFailure, d.alterDuringFailure}
	if d.w.Groups != nil {
		inFlight = append(inFlight, d.commitDuringFailure, d.expireDuringFailure, d.expireDuringFailure)
	}
	if d.w.Opt.Txns.Version > 0 {
		inFlight = append(inFlight, d.transactDuringFailure, d.transactDuringFailure)
	}
	scenario.Pick(&d.rng, inFlight...)()
	d.awaitStable()
	d.runChecks()
	d.endOutage()
	if d.rng.IntN(2) == 0 || !d.awaitRebalance() {
		d.electPreferred()
	}
	checkRecords(d)
	checkBackgroundWork(d)
	checkControllers(d)
}

// runChecks runs checkRecords and a random half of the other checks.
func (d *Drill) runChecks() {
	d.awaitStable()
	checkRecords(d)
	for _, check := range []func(*Drill){checkFetchLimits, checkRolling, checkRewriting, checkLongPoll, checkQuorum,
		checkTransaction, checkDeleteRecords, checkReassignment, checkLogDirMove} {
		if d.rng.IntN(2) == 0 {
			d.awaitStable()
			check(d)
		}
	}
}

// await runs the simulation until a condition holds. It returns false if the time until is reached first.
func (d *Drill) await(until Time, holds func() bool) bool {
	for next := Time(0); ; {
		d.monitorOutage()
		if d.monitor != nil {
			d.monitor()
		}
		if holds() {
			return true
		}
		if d.w.Now >= until {
			return false
		}
		if d.w.Now >= next {
			next = min(until, d.w.Now+pollInterval, max(d.outage.beginsAt(), d.w.Now+1))
			d.w.WakeAt(next, d.actor)
		}
		d.coroutine.Suspend()
	}
}

func (d *Drill) sleep(span Time) { d.await(d.w.Now+span, func() bool { return false }) }

// awaitStable waits until all known causes of errors and delays have ended.
func (d *Drill) awaitStable() { d.await(never, func() bool { return d.w.Now >= d.stableAt }) }

// requireWithin fails the run unless a state is reached within bound. missing describes what has not happened yet, or
// returns "".
func (d *Drill) requireWithin(bound Time, missing func() string) {
	if !d.await(d.w.Now+bound, func() bool { return missing() == "" }) {
		d.fail("deadline", "after %s, %s", bound, missing())
	}
}

// fail ends the run. If the oracle is silenced, only the drill ends.
func (d *Drill) fail(oracle, format string, args ...any) {
	outcome := cluster.Liveness
	if oracle == "content" {
		outcome = cluster.Correctness
	}
	situation := d.outage.describe(d.w.Now)
	if h := &d.w.Opt.HalfDead; h.Kind != "" {
		situation = "the impairment is " + h.String()
	}
	d.w.Fail(outcome, oracle, fmt.Sprintf(format, args...)+"; "+situation)
	if d.w.Failure == nil {
		d.w.Phase = cluster.PhaseDone
	}
	d.coroutine.Exit()
}

// expectEqual fails the run if a part of a response differs from the drill's model. It compares the printed values.
func (d *Drill) expectEqual(what string, got, want any) {
	if g, w := fmt.Sprint(got), fmt.Sprint(want); g != w {
		d.fail("content", "%s: got %s, expected %s", what, g, w)
	}
}

func (d *Drill) note(format string, args ...any) { d.w.Note("drill", fmt.Sprintf(format, args...)) }

func (d *Drill) newName() string {
	d.nameCount++
	return fmt.Sprint("drill-", d.nameCount)
}

// image returns the newest committed metadata.
func (d *Drill) image() *image.Image {
	if d.w.Alone() {
		return d.w.Nodes[0].P.View.Image
	}
	return d.w.Newest
}
