package sim

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/prng"
	"odradek/sim/oracle"
)

// voterOperator is an operator who adds and removes voters without care: also those that are down,
// the leader, and while another does the same.
type voterOperator struct {
	*voting
	id    int32
	rng   prng.Source
	line  *line
	at    *node // whom it asks
	armed Time  // of the evVoters that is coming; 0: none
	again Time
	busy  bool
	voter oracle.Voter // that the request under way is about
	seen  int          // how many sets were committed when it was sent
}

func newVoterOperator(c *voting, id int32) *voterOperator {
	a := &voterOperator{voting: c, id: id, rng: source(c.w.opt.Seed, forVoters+2+purpose(id))}
	a.line = &line{w: c.w, c: a, name: fmt.Sprintf("v%d", id), talk: a, patient: 2 * Second, to: a.address}
	a.poke()
	return a
}

// address is mostly the leader's; a broker sends the request on.
func (a *voterOperator) address() string {
	if a.at = a.w.quorumLeader(); a.at == nil || a.rng.IntN(5) == 0 {
		a.at = a.w.nodes[a.rng.IntN(len(a.w.nodes))]
	}
	return a.at.address(!a.w.opt.Nodes[a.at.id].Broker || a.at == a.w.quorumLeader())
}

func (a *voterOperator) random() *prng.Source { return &a.rng }

func (a *voterOperator) poke() { a.arm(a.w.now) }

func (a *voterOperator) arm(at Time) {
	if a.armed == 0 || at < a.armed {
		a.armed = max(at, 1)
		a.w.at(event{kind: evVoters, at: a.armed, who: a.id})
	}
}

// wake does what is due.
func (a *voterOperator) wake() {
	if a.w.now < a.armed || a.armed == 0 || a.w.phase != phaseSafety {
		return
	}
	a.armed = 0
	a.line.work()
	if at, ok := a.line.due(); ok {
		a.arm(max(at, a.w.now+1))
	}
}

func (a *voterOperator) poll(now Time) kmsg.Request {
	if a.busy || now < a.again || a.opt.Static && !a.opt.Raised {
		return nil
	}
	a.busy, a.again = true, now+Time(a.rng.N(2*uint64(a.w.opt.Safety)/uint64(a.opt.Changes)))
	voters, nodes := a.w.quorum.Committed(), a.w.voters()
	if voters.Static() && a.rng.IntN(4) > 0 {
		req := kmsg.NewPtrUpdateFeaturesRequest()
		req.SetVersion(2)
		req.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: image.KRaftFeature,
			MaxVersionLevel: image.KRaftDynamic, UpgradeType: 1}}
		return req
	}
	a.seen = a.w.quorum.Changed()
	if a.rng.IntN(100) < a.opt.Aimed {
		a.w.after(Time(a.rng.N(uint64(6*a.w.opt.Network.Usual)+uint64(4*a.w.opt.Disk.Usual))),
			event{kind: evVoters, who: a.id, n: leaderFalls})
	}
	n := nodes[a.rng.IntN(len(nodes))]
	a.voter = a.disks[n.id][0].Voter
	i := slices.IndexFunc(voters, func(v oracle.Voter) bool { return v.ID == n.self() })
	if i < 0 || a.rng.IntN(20) == 0 || voters.Has(a.voter) && a.rng.IntN(4) >= len(voters) {
		return a.add(n)
	}
	if a.rng.IntN(20) > 0 {
		a.voter = voters[i]
	}
	req := kmsg.NewPtrRemoveRaftVoterRequest()
	req.ClusterID, req.VoterID, req.VoterDirectoryID = &a.w.cluster, int32(a.voter.ID), a.voter.Directory
	return req
}

func (a *voterOperator) add(n *node) kmsg.Request {
	req := kmsg.NewPtrAddRaftVoterRequest()
	req.SetVersion(int16(a.rng.IntN(2)))
	req.TimeoutMillis, req.AckWhenCommitted = pick[int32](&a.rng, 100, 1500), req.Version == 0 || a.rng.IntN(2) == 0
	req.VoterID, req.VoterDirectoryID = int32(a.voter.ID), a.voter.Directory
	req.Listeners = []kmsg.AddRaftVoterRequestListener{{Name: listenerName(true), Host: n.name, Port: 9093}}
	return req
}

// fells has the leader fall that was asked a moment ago: its new voters may be in no other log.
func (a *voterOperator) fells() {
	n := a.w.quorumLeader()
	if n == nil || a.w.phase != phaseSafety || len(a.w.quorum.InQuestion()) == 1 {
		return
	}
	if a.rng.IntN(4) == 0 {
		n.strike(processCrash)
		a.w.struck(processCrash, n.name)
		return
	}
	a.w.isolate(n, Second+Time(a.rng.N(uint64(Second))))
	a.w.struck(isolateNode, n.name)
}

// answered: a change that is answered as done is committed (V3).
func (a *voterOperator) answered(req kmsg.Request, resp kmsg.Response) {
	a.busy = false
	var code int16
	switch r := resp.(type) {
	case *kmsg.UpdateFeaturesResponse:
		if code = r.ErrorCode; code == 0 && a.w.quorum.Committed().Static() {
			a.w.fail(Correctness, "V3", "kraft.version is answered as raised, and the committed voters are static")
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
		a.again = min(a.again, a.w.now+50*Millisecond)
		a.line.drop("another controller is asked")
	case errcode.RequestTimedOut, errcode.DuplicateVoter, errcode.VoterNotFound, errcode.InvalidRequest,
		errcode.UnsupportedVersion, errcode.InvalidUpdateVersion:
		a.again = min(a.again, a.w.now+200*Millisecond)
	default:
		a.w.fail(Correctness, "metadata", fmt.Sprintf("a change of the voters is answered %v", errcode.Code(code)))
	}
}

func (a *voterOperator) wantCommitted(votes bool) {
	since := a.w.quorum.CommittedSince(a.seen)
	if !slices.ContainsFunc(since, func(s oracle.Voters) bool { return s.Has(a.voter) == votes }) {
		a.w.fail(Correctness, "V3", fmt.Sprintf("%v is answered to be a voter: %t, and since it was asked for only "+
			"these were committed: %v", oracle.Voters{a.voter}, votes, since))
	}
}

func (a *voterOperator) lost() { a.busy = false }

func (a *voterOperator) deadline(now Time) (Time, bool) { return a.again, a.again > now }

func (a *voterOperator) unfinished() string { return "" }

// What an evVoters is for.
const (
	operatorWakes uint64 = iota
	leaderFalls
	goesAway
)

// handle lets one happen.
func (c *voting) handle(e *event) {
	switch w := c.w; {
	case e.n == operatorWakes:
		c.operators[e.who].wake()
	case e.n == leaderFalls:
		c.operators[e.who].fells()
	case w.phase == phaseSafety:
		w.isolate(w.nodes[0], w.opt.Safety-w.now)
		w.struck(isolateNode, w.nodes[0].name)
	}
}
