package scenario

import (
	"cmp"
	"slices"
)

// ForProvokedRace is the PRNG stream that selects the race of a run. The next one selects its moments.
const ForProvokedRace Purpose = 0x3660

// Race is a fault that waits for a certain message or operation, which randomly timed faults seldom hit.
type Race string

// These are the races. Most runs have none.
const (
	LateMessages       Race = "late messages"
	AlternatingLeaders Race = "alternating leaders"
	FullAtCreation     Race = "disk full at creation"
	SlowRestoredLog    Race = "slow restored voter"
	SyncErrorAtPage    Race = "sync error at a new page"
	MoveToDemoted      Race = "reassignment to a demoted broker"
	PausedSweep        Race = "paused sweep"
	LateRegistration   Race = "late rejection of a controller"
	DepartingCandidate Race = "departure of an unverified replica"
	RotAtStart         Race = "corruption before each start"
	RotAtRead          Race = "corruption before a read"
	ErrorAtRareStep    Race = "I/O errors at rare steps"
)

// withLateMessages are the presets in which another fifth of the runs have late messages.
var withLateMessages = []string{Groups, Txns, Share, Tier, Voters}

// DelaysRequests reports whether a run with late messages delays the requests with an API key. Each run selects half of
// the keys, so that the others can make progress meanwhile.
func (o *Options) DelaysRequests(key int16) bool {
	rng := Source(o.Seed^uint64(key)<<48, ForProvokedRace)
	return rng.IntN(2) == 0
}

// generateRace gives a minority of the runs of some presets a race.
func generateRace(o *Options) {
	rng, p := Source(o.Seed, ForProvokedRace), o.Profile
	switch fifth := rng.IntN(5); {
	case p.Rate != Usual || p.Like != nil || p.Release != nil:
	case p.Name == Rehearse: // it affects only clusters with an old metadata.version
		o.Race = LateRegistration
	case p.Name == Operator && fifth == 1 && o.Dirs == 1 && o.Txns.Version == 0:
		o.Race, o.Journal = SyncErrorAtPage, Journal{Part: 1 << 20, Least: 2} // some syncs bypass the journal
		o.Faults[FailedWriteback] = cmp.Or(o.Faults[FailedWriteback], o.Safety)
		o.Topics[0].SegmentBytes = 1 << 20
	case p.Name == Duel && fifth > 0 && o.keepsIsolatedLeadersEligible():
		o.Race = AlternatingLeaders
	case p.Name == Tier && fifth == 1 && o.Tier.Unclean && o.Tier.Replicas == 3 && o.Eligible && !o.Nodes[0].Voter:
		o.Race, o.Safety = DepartingCandidate, max(o.Safety, o.Settles+2*o.Session()+o.Downtime+5*Second)
	case fifth == 1 && len(o.Nodes) > 1 && slices.Contains(withLateMessages, p.Name):
		o.Race = LateMessages
	case fifth == 1 && p.isOneNode():
		generateDiskRace(&rng, o)
	case fifth > 0:
	case p.Name == Brief && o.Faults[DiskFull] > 0:
		o.Race = FullAtCreation
	case p.Name == HalfDead && rng.IntN(4) == 0:
		o.Race = MoveToDemoted
	case p.Name == Operator:
		o.Race = SlowRestoredLog
	case p.Name == Tier && o.Tier.Replicas > 1:
		o.Race = PausedSweep
	case p.Name == Quorum, p.Name == Cluster, p.Name == Duel, p.Name == Change:
		o.Race = LateMessages
	}
}

// keepsIsolatedLeadersEligible reports whether brokers that cannot reach each other can take turns to append records.
func (o *Options) keepsIsolatedLeadersEligible() bool {
	return o.Eligible && !o.Nodes[0].Voter && o.Topics[0].MinInsync == o.BrokerCount() &&
		slices.ContainsFunc(o.Clients, func(c ClientOptions) bool { return c.Acks == 1 })
}
