package scenario

import (
	"fmt"
	"slices"

	"odradek/core/base/limit"
	"odradek/core/config"
	"odradek/core/contract"
)

// These PRNG streams select the runs with small limits and the runs with extra features.
const (
	forLimits Purpose = 0x3285
	forExtras Purpose = 0x3441
)

// generateLimits reduces the broker's size limits in an eighth of the runs, so that small workloads exceed them.
func generateLimits(o *Options) {
	if rng := Source(o.Seed, forLimits); rng.IntN(8) == 0 && o.Profile.generated() && o.Limits == 0 {
		o.Limits = Pick[limit.Scale](&rng, 7, 9, 14, 20)
		o.set(config.LimitScale, fmt.Sprint(o.Limits))
	}
}

// generateExtras adds features that the profile otherwise lacks to an eighth of the runs, so that each feature is
// tested together with the faults and features of the other profiles. Each of the generator functions enables its
// feature only in some seeds.
func generateExtras(o *Options) {
	rng := Source(o.Seed, forExtras)
	if rng.IntN(8) != 0 || !o.Profile.generated() {
		return
	}
	if !o.has("authorizer.class.name") && o.Drills() && o.Quotas.Every == 0 {
		o.enableAuthorizer()
	}
	if len(o.Topics) == 0 || o.Txns.OnlyEnds {
		return
	}
	if !o.has("max.incremental.fetch.session.cache.slots") {
		o.Node = append(o.Node, drawSessions(o.Seed, o.Clients)...)
	}
	if o.Txns.Version == 0 { // only swarm runs combine transactions with these
		if !o.Deletes {
			drawRetention(o)
			drawTrims(o)
		}
		if !o.has("log.cleaner.backoff.ms") {
			generateCompaction(o)
		}
	}
	if o.BrokerCount() < 2 || o.Healing.Delay > 0 { // the oracle of healing attributes all moves to the healers
		return
	}
	if o.Moves == (MoveOptions{}) && rng.IntN(2) == 0 {
		generateMoves(&rng, o, Pick(&rng, 400*Millisecond, Second))
	}
	if o.Disks.Every == 0 && o.Dirs > 1 && rng.IntN(2) == 0 {
		o.Disks.Every = o.Safety / 10
	}
	if o.Quotas.Every == 0 && !o.has("authorizer.class.name") { // only swarm runs have both
		generateQuotas(o)
	}
}

// has reports whether the run sets a broker property.
func (o *Options) has(key string) bool {
	return slices.ContainsFunc(o.Node, func(kv contract.KeyValue) bool { return kv.Key == key })
}
