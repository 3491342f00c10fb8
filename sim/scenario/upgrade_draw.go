package scenario

import (
	"fmt"
	"slices"

	"odradek/core/prng"
)

const (
	forUpgrade   Purpose = 0x1200 // of the options
	ForFinalizer Purpose = 0x1201
	forRehearsal Purpose = 0x1202 // of the options
)

// UpgradeOptions say how a world goes from a released main to today's code.
type UpgradeOptions struct {
	Like      string    // the profile that has drawn all else
	Installs  []Install // by rising time
	Finalizes bool      // an operator asks for the levels that are to be, too early as well
	Asks      Time      // not before
}

// Install puts another release on a machine, and ends the process that runs there.
type Install struct {
	At   Time
	Node int32
	Back bool // to the released main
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

// drawUpgrade draws a world of several nodes as another profile does, and who is upgraded in it when.
func drawUpgrade(seed uint64, p Profile) Options {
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
	drawInstalls(&rng, &o)
	o.Upgrade.Finalizes = o.mayFinalize()
	return o
}

// mayFinalize reports whether levels can be raised. That keeps a release from coming back, and the
// controller asks only the brokers that are registered.
func (o *Options) mayFinalize() bool {
	return o.Profile.Release == nil ||
		!slices.ContainsFunc(o.Upgrade.Installs, func(in Install) bool { return in.Back }) &&
			!slices.ContainsFunc(o.Clients, func(c ClientOptions) bool { return c.Elects > 0 })
}

// drawInstalls upgrades the nodes in a drawn order. In half of the worlds some go back meanwhile, and in
// half faults stop before all are upgraded.
func drawInstalls(rng *prng.Source, o *Options) {
	var released, upgraded []int32
	for i := range o.Nodes {
		released = append(released, int32(i))
	}
	backs, left := Pick(rng, 0, Between(rng, 1, 3)), Pick(rng, 0, Between(rng, 1, max(len(released)-1, 1)))
	if o.Profile.Release == nil {
		backs, left = 0, 0
	}
	left = min(left, len(released)-1)
	var list []Install
	for len(released) > left || backs > 0 {
		back := backs > 0 && len(upgraded) > 0 && (len(released) <= left || rng.IntN(3) == 0)
		from, to := &released, &upgraded
		if back {
			from, to, backs = to, from, backs-1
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
