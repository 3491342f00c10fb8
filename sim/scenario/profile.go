package scenario

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/prng"
)

// Profile is the size of a world: how many clients, for how long, how busy.
type Profile struct {
	Name, Rate string
	Like       *Incident  // that worlds vary; nil: seeds draw all
	Release    Release    // that nodes begin with, in Upgrade and Rehearse; else nil
	Own        *Rehearsal // the cluster of Rehearse; nil: each seed draws one
}

// The profiles and rates.
const (
	Single = "single" // one node for a minute, four clients: the standard
	Brief  = "brief"  // one node for some seconds, two clients: many seeds in little time
	Quorum = "quorum" // the metadata quorum: voters and observers, and clients that change metadata
	// Cluster is brokers with replicated partitions, and those who produce to them and read them.
	Cluster = "cluster"
	Duel    = "duel"   // two or three brokers for some seconds, and faults aimed at what is under way: replication in little time
	Groups  = "groups" // consumers that share partitions and commit offsets, on one broker or several, for some seconds
	Txns    = "txn"    // groups whose members write transactions
	Change  = "change" // two to four brokers for some seconds, among which partitions move
	Voters  = "voters" // a metadata quorum whose voters are added and removed, and whose disks are replaced
	// Operator is a node or a cluster under the faults of operators and hostile environments.
	Operator = "operator"
	// Upgrade is nodes of a released main that get today's code one by one; some go back.
	Upgrade = "upgrade"
	// Rehearse is a given cluster whose nodes restart one by one, and whose features get higher
	// levels.
	Rehearse = "rehearsal"
	Usual    = "usual"
	Low      = "low" // few records and faults, long silences
)

// All selects a profile at random for each seed. It leaves out only Upgrade, which needs a special build.
const All = "all"

// swarmWeight is how many times as often as a preset All selects Swarm, in which the features meet.
const swarmWeight = 4

// Of returns the profile in which a seed runs. For All, the choice has its own PRNG stream, because
// other decisions depend on the remainders of the seed.
func (p Profile) Of(seed uint64) Profile {
	if p.Name == All {
		names := slices.Repeat([]string{Swarm}, swarmWeight-1)
		for _, row := range profileTable() {
			if !row.needsRelease {
				names = append(names, row.name)
			}
		}
		rng := Source(seed, ForProfile)
		p.Name = Pick(&rng, names...)
	}
	return p
}

// Standard is the profile that counts.
var Standard = Profile{Name: Single, Rate: Usual}

// ParseProfile takes a profile and a rate as they are named on the command line.
func ParseProfile(name, rate string) (Profile, error) {
	if name != All && !slices.Contains(ProfileNames(), name) {
		return Profile{}, fmt.Errorf("invalid --profile %q: must be one of %s, or all", name,
			strings.Join(ProfileNames(), ", "))
	}
	if rate != Usual && rate != Low {
		return Profile{}, fmt.Errorf("invalid --rate %q: must be %s or %s", rate, Usual, Low)
	}
	return Profile{Name: name, Rate: rate}, nil
}

func (p Profile) clients() int { return p.spec().clients }

func (p Profile) safety(rng *prng.Source) Time { return Pick(rng, p.spec().faultPhase...) }

// batches draws how many a client produces.
func (p Profile) batches(rng *prng.Source) int {
	n := Between(rng, 10, 50)
	if redraw := p.spec().batches; redraw != nil {
		n = redraw(rng)
	}
	if p.Rate == Low {
		n = Between(rng, 5, 12)
	}
	return n
}

// waitMs draws how long a reader has the broker wait for something to read.
func (p Profile) waitMs(rng *prng.Source) int32 {
	if p.Rate == Low {
		return Pick[int32](rng, 5000, 10_000)
	}
	return Pick(rng, p.spec().fetchWaitMs...)
}

// minBytes draws for how much a reader has the broker wait. One that waits for nothing asks all the time, which fills a minute with nothing else: those of the
// brief profile do.
func (p Profile) minBytes(rng *prng.Source) int32 { return Pick(rng, p.spec().fetchMinBytes...) }

// rare is how much less often each kind of fault strikes.
func (p Profile) rare() Time {
	if p.Rate == Low {
		return 4
	}
	return 1
}

// Replicates reports whether a world of the profile has replicated partitions.
func (p Profile) Replicates() bool {
	return p.spec().replicated && (p.Own == nil || len(p.Own.Nodes) > 1 || p.spec().derive == nil)
}

// upgrades reports whether the nodes of a world are restarted for another release or other levels.
func (p Profile) upgrades() bool { return p.Release != nil || p.Own != nil }

// FaultsLeast is how many faults a seed of the profile has at least; --rate low is what it says.
func (p Profile) FaultsLeast() int {
	if p.Rate == Usual {
		return p.spec().minFaults
	}
	return 0
}
