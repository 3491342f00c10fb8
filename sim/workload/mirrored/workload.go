// Package mirrored simulates two clusters that mirror their topics to each other. It runs the brokers' mirroring state
// machines, the applications, and an operator who switches over and fails back. Package mirrorcheck has the oracles.
// Start reading at operate.
package mirrored

import (
	"fmt"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/oracle/mirrorcheck"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

const (
	millisecond = clock.Millisecond
	second      = clock.Second
)

// finishBound is how long the operator may take to finish after the faults have stopped.
const finishBound = 40 * second

// These are the mirrored topics.
const (
	// May have unclean elections or be recreated; it has no transactions, because those could then hang.
	ordersTopic = "orders"
	ledgerTopic = "ledger"
	tableTopic  = "state" // compacted
)

// run is the state that both clusters share.
type run struct {
	opt    *scenario.MirrorOptions
	rng    prng.Source
	topics []string
	sides  [2]*side
	link   link

	burstProducer   record.ProducerID // counts the producers of replaceRecords
	delayedRequests int               // the requests that resendLater has not finished yet
	starts          int               // how often applications have started
	changesSettleAt clock.Time        // until then, an administrator's request may still be in flight

	step     string // the operator's current step, for the message if the run does not end
	healedAt clock.Time
	finished bool
}

// side is one of the two clusters, with its part of the workload.
type side struct {
	workload.Defaults
	*run
	w     *workload.Driver
	other *side
	model *mirrorcheck.Cluster
	hosts map[*cluster.Node]*brokerHosts
	apps  *apps // nil while no applications use this cluster

	// These belong to the applications that have started last.
	batchGroup string
	commits    []*sentCommit
}

// New returns the workloads of the first and the second cluster. The first is the initial source.
func New(a, b *workload.Driver) (workload.Workload, workload.Workload) {
	r := &run{opt: &a.Opt.Mirror, rng: scenario.Source(a.Opt.Seed, scenario.ForMirror+1),
		topics: []string{ordersTopic, ledgerTopic}}
	if r.opt.Compacted {
		r.topics = append(r.topics, tableTopic)
	}
	models := mirrorcheck.NewPair([2]oracle.Run{a.Findings(), b.Findings()},
		[2]*oracle.Tracker{a.Tracker, b.Tracker}, r.topics)
	for i, w := range []*workload.Driver{a, b} {
		r.sides[i] = &side{run: r, w: w, model: models[i], hosts: map[*cluster.Node]*brokerHosts{}}
	}
	r.sides[0].other, r.sides[1].other = r.sides[1], r.sides[0]
	return r.sides[0], r.sides[1]
}

func (x *side) Prepare() {
	tiering := x.w.OnStep
	x.w.OnStep = func(n *cluster.Node, fx *contract.Effects) {
		if tiering != nil {
			tiering(n, fx)
		}
		x.model.Observe(cluster.LastStep(n), nodeCore{n}, x.wall())
		x.runMachines(n)
	}
}

func (x *side) Start() {
	if x == x.sides[1] { // Both clusters have their nodes now.
		x.other.launch("mirror-operator", x.operate)
	}
}

func (x *side) Pending() string {
	if x.finished {
		return ""
	}
	if x.healedAt == 0 && !x.inFaultPhase() {
		x.healedAt = x.now()
	}
	if x.healedAt > 0 && x.now() > x.healedAt+finishBound {
		x.w.Fail(cluster.Liveness, "X6", fmt.Sprintf("%s after the faults stopped, the operator is still %s",
			finishBound, x.step))
	}
	return "the operator of the mirror is still " + x.step
}

func (x *side) launch(name string, body func(*workload.Script)) *workload.Script {
	return x.w.LaunchScript(&x.rng, name, body)
}

// runAndWait runs body as a new script in this cluster, and suspends the script s until body has finished. s may belong
// to either cluster.
func (x *side) runAndWait(s *workload.Script, body func(*workload.Script)) {
	done := false
	x.launch("mirror-admin", func(own *workload.Script) {
		body(own)
		done = true
	})
	await(s, func() bool { return done })
}

// await waits until a condition holds that another process establishes.
func await(s *workload.Script, done func() bool) {
	for !done() {
		s.Sleep(25 * millisecond)
	}
}

// inFaultPhase reports whether either cluster still injects faults.
func (r *run) inFaultPhase() bool {
	return r.sides[0].w.Phase == cluster.PhaseSafety || r.sides[1].w.Phase == cluster.PhaseSafety
}

// isUnusual reports whether the workload uses values that are far from the usual ones.
func (r *run) isUnusual() bool { return r.sides[0].w.Opt.Unusual }

func (r *run) now() clock.Time { return r.sides[0].w.Now }

func (r *run) wall() record.UnixMillis {
	return scenario.WallBase + record.UnixMillis(r.now()/millisecond)
}

// nodeCore adapts a node to the interface that the oracle uses.
type nodeCore struct{ n *cluster.Node }

func (c nodeCore) Look(id stream.ID) (oracle.LogState, bool) { return c.n.P.CoreView().Look(id) }

func (c nodeCore) Epochs(id stream.ID) []stream.EpochStart { return c.n.P.Core.Epochs(id) }
