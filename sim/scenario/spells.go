package scenario

// Spells are when faults fall: from First on for so long, and again after each Every. Between them the nodes find one another again, and serve. Zero: at any time.
type Spells struct{ First, Length, Every Time }

// After is when so much time of spells has gone by.
func (s Spells) After(now, span Time) Time {
	if s.Every == 0 {
		return now + span
	}
	now = max(0, now-s.First)
	gone := now/s.Every*s.Length + min(now%s.Every, s.Length) + span
	return s.First + gone/s.Length*s.Every + gone%s.Length
}

// drawSpells has faults fall in spells, as many as without them. Else one follows the other before anybody leads again, and nothing is served that could be lost.
func drawSpells(o *Options) {
	rng := Source(o.Seed, ForSpells)
	part := Pick[Time](&rng, 2, 4)
	o.Spells.Every = Pick(&rng, 3*Second, 5*Second, 8*Second)
	o.Spells.Length = o.Spells.Every / part
	o.Spells.First = Pick(&rng, 0, o.Spells.Every-o.Spells.Length)
	for k := range o.Faults {
		o.Faults[k] /= part
	}
}
