package workload

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// voterOperator adds and removes voters carelessly: it also targets nodes that are down and the leader, and runs
// concurrently with another operator.
type voterOperator struct {
	pacing
	*voterScenario
	id              int32
	rng             prng.Source
	line            *Line
	target          *cluster.Node // the node that it sends requests to
	wakeAt          Time          // time of the scheduled wake-up, or 0
	voter           oracle.Voter  // the voter that the request in flight is about
	voterSetsAtSend int           // number of committed voter sets when it was sent
}

func newVoterOperator(c *voterScenario, id int32) *voterOperator {
	a := &voterOperator{voterScenario: c, id: id,
		rng: scenario.Source(c.driver.Opt.Seed, scenario.ForVoters+2+scenario.Purpose(id))}
	a.line = &Line{W: c.driver, C: a, Name: fmt.Sprintf("v%d", id), Talk: a, Patient: 2 * Second, to: a.address}
	a.poke()
	return a
}

// address usually returns the leader's address. A broker forwards the request.
func (a *voterOperator) address() string {
	if a.target = a.driver.QuorumLeader(); a.target == nil || a.rng.IntN(5) == 0 {
		a.target = a.driver.Nodes[a.rng.IntN(len(a.driver.Nodes))]
	}
	return a.target.Address(!a.driver.Opt.Nodes[a.target.ID].Broker || a.target == a.driver.QuorumLeader())
}

func (a *voterOperator) random() *prng.Source { return &a.rng }

func (a *voterOperator) poke() { a.arm(a.driver.Now) }

func (a *voterOperator) arm(at Time) {
	if a.wakeAt == 0 || at < a.wakeAt {
		a.wakeAt = max(at, 1)
		a.driver.At(cluster.Event{Kind: cluster.EvVoters, At: a.wakeAt, Who: a.id})
	}
}

// Wake performs any work that is due.
func (a *voterOperator) Wake() {
	if a.driver.Now < a.wakeAt || a.wakeAt == 0 || a.driver.Phase != cluster.PhaseSafety {
		return
	}
	a.wakeAt = 0
	a.line.Work()
	if at, ok := a.line.due(); ok {
		a.arm(max(at, a.driver.Now+1))
	}
}

func (a *voterOperator) Poll(now Time) kmsg.Request {
	if a.waits(now) || a.opt.Static && !a.opt.Raised {
		return nil
	}
	a.busy, a.nextAt = true, now+Time(a.rng.N(2*uint64(a.driver.Opt.Safety)/uint64(a.opt.Changes)))
	voters, nodes := a.driver.Quorum.Committed(), a.driver.Voters()
	if voters.Static() && a.rng.IntN(4) > 0 {
		req := kmsg.NewPtrUpdateFeaturesRequest()
		req.SetVersion(2)
		req.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: image.KRaftFeature,
			MaxVersionLevel: image.KRaftDynamic, UpgradeType: 1}}
		return req
	}
	a.voterSetsAtSend = a.driver.Quorum.Changed()
	if a.rng.IntN(100) < a.opt.Aimed {
		a.driver.After(Time(a.rng.N(uint64(6*a.driver.Opt.Network.Usual)+uint64(4*a.driver.Opt.Disk.Usual))),
			cluster.Event{Kind: cluster.EvVoters, Who: a.id, N: leaderFails})
	}
	n := nodes[a.rng.IntN(len(nodes))]
	a.voter = a.disks[n.ID][0].Voter
	i := slices.IndexFunc(voters, func(v oracle.Voter) bool { return v.ID == n.Self() })
	if i < 0 || a.rng.IntN(20) == 0 || voters.Has(a.voter) && a.rng.IntN(4) >= len(voters) {
		return a.add(n)
	}
	if a.rng.IntN(20) > 0 {
		a.voter = voters[i]
	}
	req := kmsg.NewPtrRemoveRaftVoterRequest()
	req.ClusterID, req.VoterID, req.VoterDirectoryID = &a.driver.Cluster, int32(a.voter.ID), a.voter.Directory
	return req
}

func (a *voterOperator) add(n *cluster.Node) kmsg.Request {
	req := kmsg.NewPtrAddRaftVoterRequest()
	req.SetVersion(int16(a.rng.IntN(2)))
	req.TimeoutMillis, req.AckWhenCommitted = scenario.Pick[int32](&a.rng, 100, 1500), req.Version == 0 ||
		a.rng.IntN(2) == 0
	req.VoterID, req.VoterDirectoryID = int32(a.voter.ID), a.voter.Directory
	req.Listeners = []kmsg.AddRaftVoterRequestListener{{Name: cluster.ListenerName(true), Host: n.Name, Port: 9093}}
	return req
}

// failLeader fails the leader shortly after a request, when its new voter set may be in no other log.
func (a *voterOperator) failLeader() {
	n := a.driver.QuorumLeader()
	if n == nil || a.driver.Phase != cluster.PhaseSafety || len(a.driver.Quorum.PossibleVoterSets()) == 1 {
		return
	}
	if a.rng.IntN(4) == 0 {
		n.Strike(scenario.ProcessCrash)
		a.driver.RecordFault(scenario.ProcessCrash, n.Name)
		return
	}
	a.driver.Isolate(n, Second+Time(a.rng.N(uint64(Second))))
	a.driver.RecordFault(scenario.IsolateNode, n.Name)
}

// Answered verifies that a change that was reported as successful is committed (oracle V3).
func (a *voterOperator) Answered(req kmsg.Request, resp kmsg.Response) {
	a.busy = false
	var code int16
	switch r := resp.(type) {
	case *kmsg.UpdateFeaturesResponse:
		if code = r.ErrorCode; code == 0 && a.driver.Quorum.Committed().Static() {
			a.driver.Fail(cluster.Correctness, "V3",
				"the upgrade of kraft.version succeeded, but the committed voter set is still static")
		}
	case *kmsg.AddRaftVoterResponse:
		if code = r.ErrorCode; code == 0 && req.(*kmsg.AddRaftVoterRequest).AckWhenCommitted {
			a.wantCommitted(true)
		}
	case *kmsg.RemoveRaftVoterResponse:
		if code = r.ErrorCode; code == 0 {
			a.wantCommitted(false)
		}
	}
	switch errcode.Code(code) {
	case errcode.None:
	case errcode.NotLeaderOrFollower, errcode.NotController:
		a.nextAt = min(a.nextAt, a.driver.Now+50*Millisecond)
		a.line.drop("another controller is asked")
	case errcode.RequestTimedOut, errcode.DuplicateVoter, errcode.VoterNotFound, errcode.InvalidRequest,
		errcode.UnsupportedVersion, errcode.InvalidUpdateVersion:
		a.nextAt = min(a.nextAt, a.driver.Now+200*Millisecond)
	default:
		a.driver.Fail(cluster.Correctness, "metadata",
			fmt.Sprintf("a request to add or remove a quorum voter returned the unexpected error %v",
				errcode.Code(code)))
	}
}

func (a *voterOperator) wantCommitted(isVoter bool) {
	since := a.driver.Quorum.CommittedSince(a.voterSetsAtSend)
	if !slices.ContainsFunc(since, func(s oracle.Voters) bool { return s.Has(a.voter) == isVoter }) {
		a.driver.Fail(cluster.Correctness, "V3",
			fmt.Sprintf("a request to add or remove voter %v (add=%t) was reported as successful, but no voter set "+
				"committed since then contains the change: %v", oracle.Voters{a.voter}, isVoter, since))
	}
}

// These are the purposes of an EvVoters event.
const (
	operatorWakes uint64 = iota
	leaderFails
	voterIsolated
)

// Handle processes an EvVoters event.
func (c *voterScenario) Handle(e *cluster.Event) {
	switch w := c.driver; {
	case e.N == operatorWakes:
		c.operators[e.Who].Wake()
	case e.N == leaderFails:
		c.operators[e.Who].failLeader()
	case w.Phase == cluster.PhaseSafety:
		w.Isolate(w.Nodes[0], w.Opt.Safety-w.Now)
		w.RecordFault(scenario.IsolateNode, w.Nodes[0].Name)
	}
}
