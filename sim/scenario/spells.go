package scenario

// FaultPeriods defines the periods in which faults are injected. The first starts at First, each lasts for Length, and
// they repeat at the interval Every. In between, the nodes reconnect and serve requests. The zero value allows faults
// at any time.
type FaultPeriods struct{ First, Length, Every Time }

// After returns the time at which span has elapsed since now, counting only time within fault periods.
func (s FaultPeriods) After(now, span Time) Time {
	if s.Every == 0 {
		return now + span
	}
	now = max(0, now-s.First)
	elapsed := now/s.Every*s.Length + min(now%s.Every, s.Length) + span
	return s.First + elapsed/s.Length*s.Every + elapsed%s.Length
}

// generateFaultPeriods concentrates the same number of faults into periods. Otherwise each fault follows the previous
// one before a leader is elected, and nothing is served that could be lost.
func generateFaultPeriods(o *Options) {
	rng := Source(o.Seed, ForSpells)
	part := Pick[Time](&rng, 2, 4)
	o.Spells.Every = Pick(&rng, 3*Second, 5*Second, 8*Second)
	o.Spells.Length = o.Spells.Every / part
	o.Spells.First = Pick(&rng, 0, o.Spells.Every-o.Spells.Length)
	for k := range o.Faults {
		o.Faults[k] /= part
	}
}
