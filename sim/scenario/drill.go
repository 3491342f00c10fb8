package scenario

// ForDrill is the PRNG stream that decides whether a run ends with a drill. ForDrill+1 is the stream for the drill's
// own choices.
const ForDrill Purpose = 0x3000

// One in drillOneIn runs ends with a drill.
const drillOneIn = 4

// Drills reports whether the run ends with a drill, which sends every kind of request to the cluster (package
// sim/drill). Runs that model a user's cluster or include an earlier release have no drill, because its limits and
// expected errors apply only to generated clusters. Registry and share runs have none either, because it would repeat
// the drill of the duel profile.
func (o *Options) Drills() bool {
	if o.HalfDead.Kind != "" {
		return true
	}
	rng := Source(o.Seed, ForDrill)
	return rng.IntN(drillOneIn) == 0 && o.Profile.generated() && o.Registry.Nodes == 0 && len(o.Shares.Groups) == 0 &&
		!o.Tier.Enabled && !o.Mirror.Enabled && !o.Iceberg.Enabled && o.Profile.Name != Swarm
}

// generated reports whether the seed alone determines the cluster, and all its nodes run the current code.
func (p Profile) generated() bool {
	return p.spec().generate != nil && p.Like == nil && p.Own == nil && !p.upgrades()
}
