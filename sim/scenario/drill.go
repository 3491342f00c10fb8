package scenario

// ForDrill decides whether a run ends with a drill; ForDrill+1 is for the drill's own choices.
const ForDrill Purpose = 0x3000

// drillOneIn is the share of the runs that end with a drill.
const drillOneIn = 4

// Drills reports whether the run ends with a drill (package sim/drill). Runs that model a user's cluster or include
// an earlier release have none, because the drill's limits and expected errors are those of generated clusters.
func (o *Options) Drills() bool {
	rng := Source(o.Seed, ForDrill)
	spec := o.Profile.spec()
	return rng.IntN(drillOneIn) == 0 && spec.draw != nil && o.Profile.Like == nil
}
