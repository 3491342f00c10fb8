package workload

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

const (
	// recoveryEvery is how often the operator looks for offline partitions.
	recoveryEvery = 100 * Millisecond
	// recoveryDelay is how long all brokers must have been up before the operator acts.
	recoveryDelay = 3 * Second
)

// Recovery returns the workload of an operator who follows "Offline partitions after a restore" in the manual, once the
// faults have stopped. The operator waits for all brokers to start, and then runs `cluster elect --accept-data-loss`.
// Some replica has every committed record, so the oracles still require that the election loses no data.
func Recovery(w *Driver) Workload { return &recovery{driver: w} }

type recovery struct {
	pacing
	Defaults
	driver *Driver
	rng    prng.Source
	line   *Line
	actor  cluster.ActorID
}

func (r *recovery) Enter(p cluster.Phase) {
	w := r.driver
	outdated := func(n *cluster.Node) bool { return len(n.Outdated) > 0 || n.RestoredAt != nil }
	if p != cluster.PhaseDrain || !slices.ContainsFunc(w.Nodes, outdated) {
		return
	}
	r.rng, r.actor, r.nextAt = scenario.Source(w.Opt.Seed, scenario.ForRecovery), w.AddActor(r), w.Now+recoveryDelay
	r.line = &Line{W: w, C: r, Name: "recovery", Talk: r, Patient: 2 * Second}
	w.WakeAt(w.Now, r.actor)
}

// Pending keeps the run going until each node of a second cluster has halted or has reported a conflict.
func (r *recovery) Pending() string {
	for _, n := range r.driver.Nodes {
		if n.Forked && !r.driver.IsOut(n) {
			return "node " + n.Name + " belongs to a second cluster and has neither halted nor reported a conflict"
		}
	}
	return ""
}

// Wake implements cluster.Actor.
func (r *recovery) Wake() {
	w := r.driver
	if w.Phase != cluster.PhaseDrain {
		if r.line.Ch != nil {
			r.line.drop("the operator is done")
		}
		return
	}
	if !r.allBrokersUp() {
		r.nextAt = w.Now + recoveryDelay
	}
	r.line.Work()
	w.WakeAt(w.Now+recoveryEvery, r.actor)
}

func (r *recovery) allBrokersUp() bool {
	return !slices.ContainsFunc(r.driver.Nodes, func(n *cluster.Node) bool {
		if !r.driver.Opt.Nodes[n.ID].Broker {
			return false
		}
		b, ok := r.driver.Newest.Broker(n.Self())
		return !ok || b.Fenced || !n.Serving() || n.P.Ends() || b.Incarnation != n.P.Incarnation
	})
}

// Poll repeats the command while partitions are offline, so the operator can ignore errors.
func (r *recovery) Poll(now Time) kmsg.Request {
	if r.waits(now) {
		return nil
	}
	req := kmsg.NewPtrElectLeadersRequest()
	req.SetVersion(2)
	req.ElectionType, req.TimeoutMillis = 1, 1000 // 1 is an unclean election
	for t := range r.driver.Newest.Topics() {
		offline := kmsg.ElectLeadersRequestTopic{Topic: t.Name}
		for i := range int32(len(t.Partitions)) {
			if r.driver.AwaitsOperator(cluster.PlaceOf(t, i)) {
				offline.Partitions = append(offline.Partitions, i)
			}
		}
		if len(offline.Partitions) > 0 {
			req.Topics = append(req.Topics, offline)
		}
	}
	if len(req.Topics) == 0 {
		return nil
	}
	r.driver.Reach(mark.OperatorElected)
	r.busy, r.nextAt = true, now+recoveryDelay
	return req
}

func (r *recovery) poke() {} // the operator polls instead

func (r *recovery) random() *prng.Source { return &r.rng }
