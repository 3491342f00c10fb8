package scenario

import (
	"fmt"

	"odradek/core/contract"
)

// VoterOptions describes a scenario whose quorum voters change.
type VoterOptions struct {
	First    int  // number of initial voters, which are the first controllers; 0 if they never change
	Static   bool // uses controller.quorum.voters instead of --initial-controllers or --standalone
	Raised   bool // an operator upgrades kraft.version of a static quorum
	Asks     bool // the standalone controller contacts the bootstrap servers first
	AutoJoin bool
	Leaves   bool // a controller leaves the quorum when it shuts down gracefully
	Changes  int  // number of changes that each operator requests while faults occur
	Away     Time // from this time until faults stop, one initial voter is isolated; 0 for none
	Aimed    int  // percentage of voter changes during which the leader fails
}

func (o *VoterOptions) lines() []string {
	if o.First == 0 {
		return nil
	}
	return []string{fmt.Sprintf("voters first=%d static=%t raised=%t asks=%t auto-join=%t leaves=%t "+
		"changes=%d aimed=%d away=%s", o.First, o.Static, o.Raised, o.Asks, o.AutoJoin, o.Leaves,
		o.Changes, o.Aimed, o.Away)}
}

// ForVoters is the random stream for the voter options. ForVoters+1 is for disks, and the streams from ForVoters+2 on
// are for the operators.
const ForVoters Purpose = 0x8530

// generateVoters generates a scenario in which controllers are added to and removed from the quorum, and their disks
// are replaced and restored. One node is a broker, and it may also be a controller.
func generateVoters(seed uint64, p Profile) Options {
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
	for k := range o.Faults { // Halve the fault rate, because the voters can change only while the quorum is stable.
		o.Faults[k] *= 2
	}
	o.Faults[WipeNode] = o.Safety / Pick[Time](&rng, 2, 4, 8)
	return o
}
