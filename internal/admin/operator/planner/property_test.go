package planner

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/internal/testkit/need"
)

// run applies the planner's decisions to a model, and checks each decision against the model's actual state.
type run struct {
	*model
	t      rapid.TB
	number func(least, most int) int // makes a random choice
}

func (r *run) require(condition bool, format string, args ...any) {
	if !condition {
		r.t.Fatalf("violation: "+format, args...)
	}
}

// requireHarmless fails the test if stopping the node makes the quorum or a partition unavailable, unless it has too
// few replicas to avoid that.
func (r *run) requireHarmless(id int32, what string) {
	serving := func(ids []int32) int {
		return len(slices.DeleteFunc(except(ids, id), func(other int32) bool {
			return r.nodes[other].phase < voting || r.nodes[other].terminating
		}))
	}
	if voters, active := len(r.voters()), r.activeVoters(); slices.Contains(active, id) {
		r.require(2*serving(active) > voters || serving(active) == voters-1, "%s node %d stops the quorum", what, id)
	}
	for i, p := range r.partitions {
		if rest := serving(p.isr); r.nodes[id].phase >= unfenced && slices.Contains(p.isr, id) {
			r.require(rest >= p.minISR || rest == len(p.replicas)-1, "%s node %d stops partition %d", what, id, i)
		}
	}
}

// showsBreakage returns the nodes whose failure with the current template has no other explanation.
func (r *run) showsBreakage() []int32 {
	return r.nodesWhere(func(id int32, n *node) bool {
		t := n.template
		return id < r.replicas && n.hasPod && t == r.template && t != r.proven &&
			(t.crashes || t.flaps && n.unstable || t.neverReady && !n.full)
	})
}

// requireContained fails the test if deleting a pod would spread a broken template. Without a quorum, a template that
// runs cannot show whether it works, so it may go to a pod that cannot start.
func (r *run) requireContained(id int32) {
	n := &r.nodes[id]
	nothingToLose := n.phase == stopped && !n.exited && r.template.neverReady
	r.require(n.template == r.template || !n.hasPod || nothingToLose || len(r.showsBreakage()) == 0,
		"pod %d gets the template that has broken the pods %v", id, r.showsBreakage())
}

// requireExplained fails the test if the operator is idle, and its status omits something that it blocks.
func (r *run) requireExplained(d Decision) {
	if r.paused || d.Action.Kind != "" || d.Reason == string(Restart) || d.Reason == string(RemoveVoter) {
		return
	}
	status := d.Message + strings.Join(d.Warnings, "; ")
	for id := range min(r.replicas, r.desired) {
		r.require(!r.nodes[id].hasPod || r.nodes[id].template == r.template ||
			strings.Contains(status, "waiting to re") || strings.Contains(status, "outdated pods"),
			"the status omits the update of pod %d: %s", id, status)
		r.require(d.Reason != "" || !r.nodes[id].growing, "the cluster is ready while volume %d grows", id)
	}
	spare := r.nodesWhere(func(id int32, n *node) bool { return id >= r.replicas && n.hasPod })
	r.require(d.Evictable || len(spare) > 0 || strings.Contains(status, "evictions are blocked: "),
		"the status omits the closed budget: %s", status)
}

// reconcile runs the operator once. If killed is set, the operator crashes before it has stored its progress.
func (r *run) reconcile(surveyFails, killed bool) Decision {
	d := Next(r.state(surveyFails))
	a := d.Action
	r.t.Logf("%+v", d)
	r.require(!r.paused || a.Kind == "", "a paused operator acts")
	r.require(a.Kind != Restart && a.Kind != RemoveVoter || !r.evictable && !d.Evictable,
		"an eviction can coincide with %s", a.Kind)
	if d.Proves {
		r.require(!r.template.crashes && !r.template.neverReady, "a broken template counts as proven")
		r.proven = r.template
	}
	r.requireExplained(d)
	if d.EvictUnready {
		unready := slices.DeleteFunc(ids(0, r.replicas), r.ready)
		r.require(len(unready) == 1, "the budget is open for the unready pods %v", unready)
		r.requireHarmless(unready[0], "evicting unready")
		r.requireContained(unready[0])
	}
	if r.evictable = d.Evictable; d.Evictable {
		for id := range r.replicas {
			r.requireHarmless(id, "evicting")
			r.requireContained(id)
		}
		size := r.replicas
		if a.Kind == Resize {
			size = min(size, a.Replicas)
		}
		for _, id := range ids(size, maxNodes) {
			r.require(!r.ready(id) || r.nodes[id].terminating, "removed pod %d allows a second eviction", id)
		}
	}
	if a.Kind == "" {
		return d
	}
	if r.execute(a); !killed {
		r.resize(a.Replicas)
		r.progress = a.Progress
		for _, id := range ids(max(r.desired, a.Progress.Settled), maxNodes) {
			r.nodes[id].drainedByUser = false // the operator has taken over the drain
		}
	}
	return d
}

func (r *run) execute(a Action) {
	for _, id := range a.Nodes {
		switch n := &r.nodes[id]; a.Kind {
		case Restart, Replace:
			r.deletePod(id, a.Kind)
		case Undrain:
			r.require(!n.drainedByUser, "the operator undrains node %d, which a user has drained", id)
			n.cordoned = false
		case Fill:
			r.fill(id)
		case Drain:
			r.drain(id)
		case RemoveVoter:
			n.voter, n.leftQuorum = false, true
			r.require(r.hasQuorum(), "removing voter %d stops the quorum", id)
		case Unregister:
			r.require(!n.hasPod && !n.voter && !r.holdsReplicas(id), "node %d is unregistered while in use", id)
			n.registered = false
		}
	}
	if a.Kind == FinishMoves {
		r.require(!slices.ContainsFunc(r.partitions, func(p *partition) bool { return p.target != nil }),
			"a reassignment loses its throttle")
		r.throttled = false
	}
}

func (r *run) deletePod(id int32, kind Kind) {
	r.requireHarmless(id, "stopping")
	r.requireContained(id)
	r.require(!r.nodes[id].exited, "pod %d is replaced after a single exit", id)
	r.require(r.nodes[id].template != r.template, "pod %d is restarted without a reason", id)
	if kind == Restart {
		for other := range min(r.desired, r.replicas) {
			r.require(r.ready(other), "pod %d is restarted while pod %d is not ready", id, other)
			r.require(id != r.leader() || other == id || r.nodes[other].template == r.template,
				"the active controller is restarted before pod %d", other)
		}
	}
	r.nodes[id].terminating = true
}

func (r *run) fill(id int32) {
	r.require(!r.nodes[id].cordoned || r.nodes[id].drainedByUser, "cordoned node %d is filled", id)
	r.require(!r.nodes[id].growing, "node %d is filled before its volume has grown", id)
	r.nodes[id].needsShare, r.throttled = false, true
	if i := slices.IndexFunc(r.partitions, func(p *partition) bool { return !p.holds(id) }); i >= 0 {
		p := r.partitions[i]
		p.target = append(slices.Clone(p.finalReplicas()[1:]), id)
	}
}

func (r *run) drain(id int32) {
	targets, possible := r.planDrain()
	r.require(possible, "an impossible drain is started")
	for p, target := range targets {
		p.target = target
	}
	n := &r.nodes[id]
	n.cordoned, n.needsShare, r.throttled = n.cordoned || n.online, true, true
}

func (r *run) resize(replicas int32) {
	for id := replicas; id < r.replicas; id++ {
		r.require(id >= r.desired, "node %d is removed although the spec has it", id)
		r.require(!r.holdsReplicas(id), "node %d is removed with replicas", id)
		r.require(!r.nodes[id].voter, "node %d is removed with its vote", id)
		r.require(!slices.Contains(r.acceptingBrokers(), id), "node %d is removed while it accepts replicas", id)
	}
	lowered := replicas < r.replicas
	r.replicas = replicas
	if lowered && r.nodes[replicas].phase >= voting && r.number(0, 1) == 1 { // the removed pod has just restarted
		r.nodes[replicas].voter = true
	}
}

// tick advances Kubernetes, the nodes and the reassignments by one step. It does not run the operator.
func (r *run) tick() {
	for id := range int32(maxNodes) {
		r.detectStop(id)
		r.advance(id)
	}
	for _, p := range r.partitions {
		r.finishMove(p)
	}
}

// injectEvent injects a random failure or a random change by a user.
func (r *run) injectEvent(t *rapid.T) {
	id := int32(r.number(0, int(r.replicas)-1))
	n := &r.nodes[id]
	switch rapid.SampledFrom([]string{"scale", "update", "crash", "replica lags", "voter lags", "topic", "bad update",
		"evict", "user drains", "kubectl scale", "pause", "crash loop", "disk fills", "rollback",
	}).Draw(t, "disturbance") {
	case "scale":
		r.desired = int32(r.number(1, maxNodes))
	case "update":
		r.update(template{})
	case "bad update":
		kind := r.number(0, 2)
		r.update(template{crashes: kind == 0, neverReady: kind == 1, flaps: kind == 2})
	case "rollback":
		r.template = r.proven
	case "crash":
		n.phase, n.exited, n.unstable = stopped, n.phase > stopped, true
	case "crash loop":
		n.phase, n.crashLoop, n.unstable = stopped, n.hasPod, true
	case "disk fills":
		r.fillDisk(id)
	case "replica lags":
		for _, p := range r.partitions {
			p.isr = except(p.isr, id)
		}
	case "voter lags":
		n.lagging, n.caughtUp = true, false
	case "topic":
		r.createPartition(r.number(0, maxNodes), r.number(1, 3), r.number(1, 2))
	case "evict":
		n.terminating = n.terminating || n.hasPod && r.evictable
	case "user drains":
		if id < r.progress.Settled && !n.cordoned {
			n.cordoned, n.drainedByUser = true, true
		}
	case "kubectl scale":
		if r.progress.Registered >= r.replicas { // the operator has seen the last change
			r.replicas = int32(r.number(1, maxNodes))
		}
	case "pause":
		r.paused = !r.paused
	}
}

// repair ends the injected failures, and takes the manual recovery steps that the documentation describes.
func (r *run) repair() {
	r.paused = false
	r.update(template{})
	for _, p := range r.partitions {
		r.desired = max(r.desired, int32(len(p.replicas)))
	}
	for id := range r.nodes {
		r.nodes[id].full = false
		if n := &r.nodes[id]; n.drainedByUser && (r.replicas > r.desired || r.progress.Registered > r.desired) {
			n.cordoned, n.drainedByUser = false, false
		}
	}
	// Several nodes that are running but not ready can block each other's replacement, so the user deletes their pods.
	bad := r.nodesWhere(func(_ int32, n *node) bool { return n.hasPod && n.template.neverReady })
	for _, id := range bad {
		r.nodes[id].terminating = r.nodes[id].terminating || len(bad) > 1
	}
}

func (r *run) requireConvergence() {
	var d Decision
	for round, quiet := 0, 0; quiet < 2*synced; round++ {
		r.require(round < 400, "no convergence: %s", d.Message)
		if round == 200 && d.Reason == "ClusterUnreachable" { // the manual's step for an unreachable cluster
			broken := func(_ int32, n *node) bool { return n.hasPod && (n.template.neverReady || n.template.crashes) }
			for _, id := range r.nodesWhere(broken) {
				r.nodes[id].terminating = true
			}
		}
		r.tick()
		if d, quiet = r.reconcile(false, false), quiet+1; d.Reason != "" {
			quiet = 0
		}
	}
	r.require(r.replicas == r.desired && r.evictable && !r.throttled, "ready too early: %+v", r.model)
	for id, n := range r.nodes {
		if int32(id) >= r.desired {
			r.require(!n.hasPod && !n.registered && !n.voter, "node %d remains: %+v", id, n)
		} else {
			r.require(n.template == r.template && n.voter && n.cordoned == n.drainedByUser && !n.needsShare,
				"node %d is unfinished: %+v", id, n)
		}
	}
}

// TestPlannerIsSafeAndConverges runs the planner against a model with failures, changes of the spec and operator
// restarts.
func TestPlannerIsSafeAndConverges(t *testing.T) {
	if checks := flag.Lookup("rapid.checks"); checks.Value.String() == checks.DefValue {
		_ = checks.Value.Set(fmt.Sprint(need.Count(2000, 50_000))) // a number is valid
	}
	rapid.Check(t, func(t *rapid.T) {
		r := &run{newModel(rapid.SampledFrom([]int32{3, 5, 4, 2, 1}).Draw(t, "size")), t,
			func(least, most int) int { return rapid.IntRange(least, most).Draw(t, "number") }}
		for range r.number(0, 4) {
			r.createPartition(r.number(0, maxNodes), 3-r.number(0, 2), 2-r.number(0, 1))
		}
		for range r.number(1, 12) {
			r.injectEvent(t)
			for range r.number(0, 25) {
				switch id := int32(r.number(0, maxNodes-1)); r.number(0, 8) {
				case 0, 1, 2:
					r.reconcile(false, false)
				case 3, 4:
					r.tick()
				case 5:
					r.advance(id)
				case 6:
					r.detectStop(id)
				case 7:
					r.reconcile(true, false)
				case 8:
					r.reconcile(false, true)
				}
			}
		}
		r.repair()
		r.requireConvergence()
	})
}
