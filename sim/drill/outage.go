package drill

import (
	"fmt"
	"slices"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// These are the kinds of outage.
const (
	crash     = "crash"
	shutdown  = "graceful shutdown"
	freeze    = "freeze"
	isolation = "network isolation"
)

// outagePhase is how far the cluster has progressed in handling an outage.
type outagePhase uint8

const (
	noOutage outagePhase = iota
	planned              // the node is still healthy
	electing             // the node was the active controller, and the others elect a new one
	fencing              // the controller has not yet fenced the broker
	handled
)

// outage is the failure of one node, while a majority of the voters and at least one broker stay healthy.
type outage struct {
	node  *cluster.Node
	kind  string
	phase outagePhase
	begin Time
	since Time // when the current phase began

	downtime   Time         // the run's configured downtime, which the outage overrides
	checked    *image.Image // the last metadata that checkOtherNodesUnaffected has seen
	controller *cluster.Node
	epoch      record.Epoch // the quorum epoch before the outage
}

func (o *outage) affects(n *cluster.Node) bool { return o.phase > planned && n == o.node }

// abandons reports whether a client would abandon its request to a node, because the cluster has completed the failover
// from that node.
func (o *outage) abandons(n *cluster.Node) bool { return o.phase == handled && n == o.node }

func (o *outage) beginsAt() Time {
	if o.phase == planned {
		return o.begin
	}
	return never
}

func (o *outage) describe(now Time) string {
	if o.phase <= planned {
		return "all nodes are running"
	}
	return fmt.Sprintf("the only fault is the %s of %s, %s ago", o.kind, o.node.Name, now-o.begin)
}

// planOutage chooses the node that will fail. It returns false if the cluster cannot tolerate the failure of any node.
func (d *Drill) planOutage() bool {
	if d.w.Alone() {
		return false
	}
	d.awaitStable()
	controller := d.w.QuorumLeader()
	var voting []record.NodeID // a voter whose disk was replaced is still listed, but does not vote
	voters := d.describeQuorum().CurrentVoters
	for i := range voters {
		if evidence.InabilityOf(&voters[i]) == 0 {
			voting = append(voting, record.NodeID(voters[i].ReplicaID))
		}
	}
	spare := slices.DeleteFunc(d.availableNodes(), func(n *cluster.Node) bool {
		needed := slices.Contains(voting, n.Self()) && 2*(len(voting)-1) <= len(voters)
		return needed || slices.Equal(d.brokers(), []*cluster.Node{n})
	})
	if len(spare) == 0 {
		return false
	}
	if slices.Contains(spare, controller) && d.rng.IntN(3) == 0 { // its outage affects the most requests
		spare = []*cluster.Node{controller}
	}
	d.outage = outage{node: scenario.Pick(&d.rng, spare...), kind: scenario.Pick(&d.rng, crash, shutdown, freeze,
		isolation), begin: never, controller: controller, epoch: controller.Quorum().Epoch}
	return true
}

// failSoon starts the outage within the next few network hops, so that it hits the requests that follow.
func (d *Drill) failSoon() {
	d.outage.phase, d.outage.begin = planned, d.w.Now+Time(d.rng.N(uint64(4*d.w.Opt.LongestTrip())))
	d.stableAt = never
}

func (d *Drill) beginOutage() {
	o, w := &d.outage, d.w
	o.phase, o.since, o.checked = fencing, w.Now, d.image()
	w.Reach(mark.DrillOutage)
	if o.node == o.controller {
		o.phase = electing
		w.Reach(mark.DrillFailover)
	}
	o.downtime, w.Opt.Downtime = w.Opt.Downtime, never // endOutage starts the node
	w.Note(o.node.Name, "the simulator begins a long outage of this node: "+o.kind)
	switch o.kind {
	case crash:
		o.node.Strike(scenario.ProcessCrash)
	case shutdown:
		o.node.Strike(scenario.CleanRestart)
	case freeze:
		o.node.PausedUntil = never
	case isolation:
		w.Isolate(o.node, never)
	}
}

// monitorOutage checks that the cluster handles the outage in time. It is called whenever the drill waits.
func (d *Drill) monitorOutage() {
	o := &d.outage
	if o.phase == planned && d.w.Now >= o.begin {
		d.beginOutage()
	}
	if o.phase <= planned {
		return
	}
	checkOtherNodesUnaffected(d)
	missing, bound := "", Time(0)
	switch o.phase {
	case electing:
		missing, bound = d.withoutController(), d.electionBound()
	case fencing:
		missing, bound = d.describeUnfenced(), d.fencingBound()
	default:
		return
	}
	if missing == "" {
		if o.phase, o.since = o.phase+1, d.w.Now; o.phase == handled {
			d.stableAt = d.w.Now + d.followerDelay()
		}
	} else if d.w.Now > o.since+bound {
		d.fail("deadline", "after %s, %s", bound, missing)
	}
}

func (d *Drill) withoutController() string {
	leader := d.w.QuorumLeader()
	if leader == nil || leader == d.outage.node || !leader.Quorum().Active {
		return "the cluster has no active controller"
	}
	for _, n := range d.availableNodes() {
		if n.Quorum().Leader != leader.Self() {
			return n.Name + " has not found the new active controller"
		}
	}
	return ""
}

// electionBound allows for the detection of the failure and for several rounds of split votes.
func (d *Drill) electionBound() Time {
	q := &d.config().Quorum
	return Time(2*q.FetchMs+5*(2*q.ElectionMs+q.BackoffMs)) * millisecond
}

func (d *Drill) describeUnfenced() string {
	if b, ok := d.image().Broker(d.outage.node.Self()); ok && !b.Fenced {
		return "the controller has not fenced " + d.outage.node.Name
	}
	return d.describeUnhealthy()
}

func (d *Drill) fencingBound() Time {
	var sessionMs int64
	for _, n := range d.w.Nodes {
		sessionMs = max(sessionMs, n.Cfg.Replication.SessionMs)
	}
	return Time(sessionMs)*millisecond + responseBound
}

// checkOtherNodesUnaffected fails the run if the outage has made another node, replica or leader unavailable.
func checkOtherNodesUnaffected(d *Drill) {
	o, now := &d.outage, d.image()
	if o.node != o.controller && d.w.Quorum.Epoch() != o.epoch {
		d.fail("no-cause", "the controller quorum went from epoch %d to %d although its leader %s is healthy", o.epoch,
			d.w.Quorum.Epoch(), o.controller.Name)
	}
	before := o.checked
	if o.checked = now; now == before {
		return
	}
	for _, n := range d.brokers() {
		if b, ok := now.Broker(n.Self()); !ok || b.Fenced {
			d.fail("no-cause", "the controller fenced the healthy broker %s", n.Name)
		}
	}
	for t := range before.Topics() {
		later, ok := now.TopicByID(t.ID)
		for i := 0; ok && i < len(t.Partitions); i++ {
			checkPartitionChange(d, fmt.Sprint(t.Name, "-", i), t.Partitions[i], later.Partitions[i])
		}
	}
}

func checkPartitionChange(d *Drill, name string, was, is *image.Partition) {
	if !slices.Equal(was.Replicas, is.Replicas) {
		return // the drill reassigns it
	}
	out := d.outage.node.Self()
	for _, id := range was.Isr {
		if id != out && !slices.Contains(is.Isr, id) {
			d.fail("no-cause", "the healthy replica %s was removed from the ISR of %s", d.node(id).Name, name)
		}
	}
	if was.Leader != is.Leader && was.Leader != out && was.Leader != record.NoNode && is.Leader != is.Replicas[0] {
		d.fail("no-cause", "the healthy broker %s lost the leadership of %s", d.node(was.Leader).Name, name)
	}
}

// endOutage brings the node back, and waits until it has caught up.
func (d *Drill) endOutage() {
	o, w := d.outage, d.w
	if o.kind == shutdown {
		d.requireWithin(cluster.DrainBound, func() string {
			if o.node.P != nil {
				return o.node.Name + " has not finished its graceful shutdown"
			}
			return ""
		})
	}
	w.Note(o.node.Name, "the simulator ends the outage of this node")
	if o.kind == freeze {
		o.node.Strike(scenario.ProcessCrash)
	}
	if o.kind == isolation {
		w.Rejoin(o.node)
	}
	if w.Opt.Downtime = o.downtime; o.node.P == nil {
		o.node.Life++ // cancels the start that the end of the process has scheduled
		w.After(millisecond, cluster.Event{Kind: cluster.EvStart, Who: o.node.ID, Life: o.node.Life})
	}
	d.outage = outage{}
	d.disconnect()
	d.awaitEndOfDemotion() // an isolated broker can be demoted before a long session ends
	d.requireWithin(d.electionBound()+d.fencingBound()+d.catchUpBound(), d.describeUnhealthy)
}

// catchUpBound allows for a follower that copies one small batch per fetch.
func (d *Drill) catchUpBound() Time { return 5*second + 4*d.followerDelay() }
