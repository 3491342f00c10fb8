package scenario

// ForDrill decides whether a run ends with a drill; ForDrill+1 is for the drill's own choices.
const ForDrill Purpose = 0x3000

// drillOneIn is the share of the runs that end with a drill.
const drillOneIn = 4

// Drills reports whether the run ends with a drill (package sim/drill). Runs that model a user's cluster or include
// an earlier release have none, because the drill's limits and expected errors are those of generated clusters.
// Registry and share runs have none either, because it would repeat the drill of the duel profile.
func (o *Options) Drills() bool {
	rng := Source(o.Seed, ForDrill)
	return rng.IntN(drillOneIn) == 0 && o.Profile.generated() && o.Registry.Nodes == 0 && len(o.Shares.Groups) == 0 &&
		!o.Tier.Enabled && !o.Mirror.Enabled
}

// generated reports whether the seed alone determines the cluster, and all its nodes run the current code.
func (p Profile) generated() bool {
	return p.spec().generate != nil && p.Like == nil && p.Own == nil && !p.upgrades()
}
