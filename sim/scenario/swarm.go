package scenario

import (
	"slices"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/image"
)

// Swarm is the profile in which each seed has a random subset of all features, faults and settings. The other profiles
// are presets, which reach the rare states of one feature sooner.
const Swarm = "swarm"

// ForSwarm is the PRNG stream for the cluster of a swarm run. ForSwarm+1 is the stream for all its other options.
const ForSwarm Purpose = 0x9000

// addSwarmTraits adds random features, faults and settings to a cluster from swarmCluster.
func addSwarmTraits(o Options) Options {
	rng := Source(o.Seed, ForSwarm+1)
	chosen := chooseTraits(&rng, &o)
	for _, f := range Features() {
		if f.add != nil && slices.Contains(chosen, f.Name) {
			f.add(&rng, &o)
		}
	}
	rarity := Pick[Time](&rng, 1, 2, 4) * o.Profile.rare()
	for k := range FaultKinds {
		if slices.Contains(chosen, FaultTable[k].Name) {
			o.Faults[k] = rarity * (o.Safety - o.Settles) / Pick[Time](&rng, 2, 4, 8)
			o.Operated = o.Operated || k >= firstOperatorKind
		}
	}
	generateTableSettings(&rng, &o)
	generateFetchers(&o)
	o.Life.Levels = slices.DeleteFunc(o.FirstLevels()[2:],
		func(l Level) bool { return l.Name == image.EligibleLeaders })
	return o
}

const (
	forFetchers Purpose = 0x9700
	fetchersKey         = "num.replica.fetchers"
)

// generateFetchers gives the followers of some clusters several fetchers for each leader.
func generateFetchers(o *Options) {
	if rng := Source(o.Seed, forFetchers); rng.IntN(4) == 0 {
		o.set(fetchersKey, Pick(&rng, "2", "4"))
	}
}

// swarmCluster returns a cluster with topics and clients, but without optional features or faults.
func swarmCluster(seed uint64, p Profile) Options {
	rng := new(Source(seed, ForSwarm))
	brokers := Pick(rng, 1, 1, 2, 2, 3, 3, 3, 4)
	o := smallCluster(rng, seed, p, brokers)
	o.Dirs, o.Stays, o.Safety = Pick(rng, 1, 2), rng.IntN(2) == 0, o.Settles+p.safety(rng)
	o.Journal.Part = Pick[int64](rng, 350, 1500, 5000, 8192, 1<<20, -1)
	for i := range Between(rng, 1, 2) {
		t := drawTopic(rng, i)
		t.Inherits, t.FlushMessages, t.FlushMs, t.Replicas = false, 1, 0, Pick(rng, brokers, Between(rng, 1, brokers))
		t.MinInsync = Between(rng, 1, min(t.Replicas, 2))
		c := drawClient(rng, i, p)
		c.Churn = 0
		o.Topics, o.Clients = append(o.Topics, t), append(o.Clients, c)
	}
	drawMachines(&o)
	return o
}

// chooseTraits returns the names of a random subset of the features and faults. It considers them in a random order,
// and leaves out each that cannot occur with an earlier one. Each seed has its own density of features and of faults.
func chooseTraits(rng *prng.Source, o *Options) []string {
	var candidates []string
	featureOneIn, faultOneIn := Pick(rng, 3, 5, 8), Pick(rng, 4, 7, 12)
	for _, f := range Features() {
		if rng.IntN(featureOneIn*max(f.cost, 1)) == 0 && f.add != nil {
			candidates = append(candidates, f.Name)
		}
	}
	for k := range FaultKinds {
		if k == StorageFault { // it has its own profile
			continue
		}
		if rng.IntN(faultOneIn) == 0 && (k < firstOperatorKind && k.strikes(o) || k >= firstOperatorKind &&
			k.appliesTo(o)) && (!k.IsLast() || rng.IntN(2) == 0) {
			candidates = append(candidates, FaultTable[k].Name)
		}
	}
	chosen := []string{severalNodes}
	if len(o.Nodes) == 1 {
		chosen[0] = oneNode
	}
	for len(candidates) > 0 {
		i := rng.IntN(len(candidates))
		if name := candidates[i]; !slices.ContainsFunc(chosen, func(c string) bool { return Excludes(name, c) != "" }) {
			chosen = append(chosen, name)
		}
		candidates = slices.Delete(candidates, i, i+1)
	}
	return chosen
}

// always adapts the generator of a preset, which enables its feature only for some seeds. It calls the generator with
// random seeds until the feature is enabled.
func always(generate func(*Options), enabled func(*Options) bool) func(*prng.Source, *Options) {
	return func(rng *prng.Source, o *Options) {
		seed := o.Seed
		for !enabled(o) {
			o.Seed = rng.Uint64()
			generate(o)
		}
		o.Seed = seed
	}
}

// lastValues removes the settings that a later one overrides.
func lastValues(settings []contract.KeyValue) (last []contract.KeyValue) {
	for i, s := range settings {
		if !slices.ContainsFunc(settings[i+1:], func(later contract.KeyValue) bool { return later.Key == s.Key }) {
			last = append(last, s)
		}
	}
	return last
}
