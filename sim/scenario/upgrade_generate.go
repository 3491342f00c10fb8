package scenario

import (
	"fmt"
	"slices"

	"odradek/core/base/prng"
)

const (
	forUpgrade   Purpose = 0x1200 // generates the options
	ForFinalizer Purpose = 0x1201
	forRehearsal Purpose = 0x1202 // generates the options
)

// UpgradeOptions describes how a scenario upgrades from an earlier release to the current source tree.
type UpgradeOptions struct {
	Like      string    // the profile that generated the rest of the scenario
	Installs  []Install // sorted by time
	Finalizes bool      // an operator requests the new feature levels, also prematurely
	Asks      Time      // earliest time of such a request
}

// Install puts another release on a node, and ends the process that runs there.
type Install struct {
	At   Time
	Node int32
	Back bool // a rollback to the earlier release
	Ends FaultKind
}

func (o *Options) upgradeLines() []string {
	if !o.Profile.upgrades() {
		return nil
	}
	u, from := &o.Upgrade, "current"
	if o.Profile.Release != nil {
		from = o.Profile.Release.Commit()
	}
	out := []string{fmt.Sprintf("upgrade from=%s like=%s finalizes=%t", from, u.Like, u.Finalizes)}
	if own := o.Profile.Own; own != nil {
		for _, l := range own.Levels {
			out = append(out, fmt.Sprintf("feature %s is upgraded from level %d to %d, requested after %s", l.Name,
				l.From, l.To, u.Asks))
		}
		for _, t := range o.Topics {
			out = append(out, fmt.Sprintf("simulated topic %s is modeled on your cluster's topic %q", t.Name,
				t.StandsFor))
		}
	}
	for _, in := range u.Installs {
		out = append(out, fmt.Sprintf("install at=%s n%d back=%t by %s", in.At, in.Node, in.Back,
			FaultTable[in.Ends].Name))
	}
	return out
}

// generateUpgrade generates a multi-node scenario of another profile, and a schedule of upgrades for its nodes.
func generateUpgrade(seed uint64, p Profile) Options {
	if p.Release == nil {
		panic("the upgrade profile needs a simulator that includes the previous release; build one with " +
			"scripts/releases")
	}
	rng, like := Source(seed, forUpgrade), p
	like.Name = Pick(&rng, Cluster, Duel, Groups, Txns)
	o := Draw(seed, like)
	if len(o.Nodes) == 1 {
		like.Name = Pick(&rng, Cluster, Duel)
		o = Draw(seed, like)
	}
	o.Profile, o.Upgrade.Like = p, like.Name
	o.Safety = max(o.Safety, o.Settles+Time(len(o.Nodes)+1)*Second)
	generateInstalls(&rng, &o)
	o.Upgrade.Finalizes = o.mayFinalize()
	return o
}

// mayFinalize reports whether the feature levels may be upgraded. That prevents a rollback, and the controller checks
// only the brokers that are registered.
func (o *Options) mayFinalize() bool {
	return o.Profile.Release == nil ||
		!slices.ContainsFunc(o.Upgrade.Installs, func(in Install) bool { return in.Back }) &&
			!slices.ContainsFunc(o.Clients, func(c ClientOptions) bool { return c.Elects > 0 })
}

// generateInstalls upgrades the nodes in a random order. In half of the scenarios some nodes roll back along the way,
// and in half the faults stop before all nodes are upgraded.
func generateInstalls(rng *prng.Source, o *Options) {
	var released, upgraded []int32
	for i := range o.Nodes {
		released = append(released, int32(i))
	}
	rollbacks, left := Pick(rng, 0, Between(rng, 1, 3)), Pick(rng, 0, Between(rng, 1, max(len(released)-1, 1)))
	if o.Profile.Release == nil {
		rollbacks, left = 0, 0
	}
	left = min(left, len(released)-1)
	var list []Install
	for len(released) > left || rollbacks > 0 {
		back := rollbacks > 0 && len(upgraded) > 0 && (len(released) <= left || rng.IntN(3) == 0)
		from, to := &released, &upgraded
		if back {
			from, to, rollbacks = to, from, rollbacks-1
		}
		i := rng.IntN(len(*from))
		list = append(list, Install{Node: (*from)[i], Back: back,
			Ends: Pick(rng, CleanRestart, CleanRestart, ProcessCrash, PowerLoss)})
		*to, *from = append(*to, (*from)[i]), slices.Delete(*from, i, i+1)
	}
	first := max(o.Settles, Second)
	gap := (o.Safety - first) / Time(len(list))
	for i := range list {
		list[i].At = first + Time(i)*gap + Time(rng.N(uint64(gap/2)))
	}
	o.Upgrade.Installs = list
}
