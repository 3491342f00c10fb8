package scenario

import (
	"fmt"

	"odradek/core/contract"
)

// VoterOptions are those of a world whose voters change.
type VoterOptions struct {
	First    int  // voters that it begins with, the first nodes; 0: they never change
	Static   bool // by controller.quorum.voters; else by --initial-controllers, or one founds the quorum
	Raised   bool // somebody raises kraft.version of a static one
	Asks     bool // the founder asks the bootstrap servers first
	AutoJoin bool
	Leaves   bool // a controller that stops in order leaves the quorum
	Changes  int  // that each operator asks for in the time of faults
	Away     Time // from then on one of the first voters is cut off, until faults stop; 0: none is
	Aimed    int  // in percent: how often the leader falls just when it changes the voters
}

func (o *VoterOptions) lines() []string {
	if o.First == 0 {
		return nil
	}
	return []string{fmt.Sprintf("controller quorum settings: initial-voters=%d static=%t upgrade-kraft.version=%t "+
		"query-bootstrap-servers=%t auto-join=%t leave-on-shutdown=%t voter-changes=%d leader-failure-percent=%d "+
		"isolate-voter-at=%s", o.First, o.Static, o.Raised, o.Asks, o.AutoJoin, o.Leaves,
		o.Changes, o.Aimed, o.Away)}
}

// ForVoters draws what concerns voters that change: the options, + 1 the disks, + 2 on the
// operators.
const ForVoters Purpose = 0x8530

// drawVoters draws a world of controllers that are added to the quorum and removed, and whose disks
// are replaced and put back. One node is a broker, and some controllers are, too.
func drawVoters(seed uint64, p Profile) Options {
	rng := Source(seed, ForVoters)
	o := Options{Seed: seed, Profile: p, Dirs: 1, SyncAll: 16, Eligible: true, Journal: drawJournal(seed),
		Index: Indexing{Bytes: 1000, Interval: 300}}
	v := VoterOptions{First: Pick(&rng, 1, 3), Static: rng.IntN(3) == 0, Raised: rng.IntN(3) > 0,
		Asks:     rng.IntN(3) == 0,
		AutoJoin: rng.IntN(4) == 0, Changes: Between(&rng, 10, 40), Aimed: Pick(&rng, 0, 20, 50)}
	v.Leaves = v.AutoJoin && rng.IntN(2) == 0
	if v.Static && !v.Raised {
		v.First = 3
	}
	if v.First == 3 && rng.IntN(3) == 0 {
		v.Away, v.Changes = Time(Between(&rng, 300, 2000))*Millisecond, 100
	}
	o.Voters = v
	for range Pick(&rng, 3, 4, 4, 5, 5) {
		o.Nodes = append(o.Nodes, NodeOptions{Voter: true, SkewMs: int64(Between(&rng, -30_000, 30_000))})
	}
	if at := rng.IntN(2 * len(o.Nodes)); at < len(o.Nodes) && (!v.Static || v.Raised) {
		o.Nodes[at].Broker = true
	} else {
		o.Nodes = append(o.Nodes, NodeOptions{Broker: true})
	}
	o.Node = []contract.KeyValue{{Key: "log.index.size.max.bytes", Value: "1000"},
		{Key: "log.index.interval.bytes", Value: "300"},
		{Key: "controller.quorum.election.timeout.ms", Value: Pick(&rng, "200", "500")},
		{Key: "controller.quorum.fetch.timeout.ms", Value: Pick(&rng, "600", "1000")},
		{Key: "controller.quorum.election.backoff.max.ms", Value: Pick(&rng, "100", "500")},
		{Key: "controller.quorum.retry.backoff.ms", Value: Pick(&rng, "100", "200")},
		{Key: "controller.quorum.fetch.max.bytes", Value: Pick(&rng, "1024", "1048576")},
		{Key: "controller.quorum.auto.join.enable", Value: fmt.Sprint(v.AutoJoin)},
		{Key: "broker.heartbeat.interval.ms", Value: "1000"}, {Key: "broker.session.timeout.ms", Value: "4000"}}
	o.Node = append(o.Node, drawSnapshots(seed)...)
	o.Admins = []AdminOptions{{Requests: Between(&rng, 4, 12), TimeoutMs: 1000, Patience: 2 * Second}}
	drawDelays(&rng, &o)
	o.Downtime = min(o.Downtime, 500*Millisecond)
	o.Safety = Pick(&rng, 8*Second, 12*Second, 16*Second)
	drawFaults(&o)
	for k := range o.Faults { // a quorum that never stands is never changed
		o.Faults[k] *= 2
	}
	o.Faults[WipeNode] = o.Safety / Pick[Time](&rng, 2, 4, 8)
	return o
}
