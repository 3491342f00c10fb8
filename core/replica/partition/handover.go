package partition

import "slices"

// HoldAcks makes writes with acks=1 wait for the in-sync followers, because one of them is about to lead. It returns
// false if they already do.
func (p *Partition) HoldAcks() (began bool) {
	began, p.holdsAcks = !p.holdsAcks, true
	return began
}

// ReleaseAcks undoes HoldAcks.
func (p *Partition) ReleaseAcks(facts *Facts) {
	p.holdsAcks = false
	if p.Leading() {
		p.earlyEnd = p.Ends.Log
		p.advance(facts)
	}
}

// Secured reports whether each follower in the ISR has all records that this leader may acknowledge without it.
func (p *Partition) Secured() bool { return p.Unsecured() == 0 }

// Unsecured returns how many of those records the followers lack in total. A proposed member of the ISR counts too,
// because the controller can admit and elect it in one step.
func (p *Partition) Unsecured() (records int64) {
	if !p.Leading() || p.hw >= p.earlyEnd {
		return 0
	}
	for _, f := range p.followers {
		if slices.Contains(p.assigned.ISR, f.id) || slices.Contains(p.proposed, f.id) {
			records += int64(max(p.earlyEnd-f.end, 0))
		}
	}
	return records
}

// DropLagging ends the lag timeout of each follower that lacks records which this leader has acknowledged.
func (p *Partition) DropLagging() {
	for i := range p.followers {
		f := &p.followers[i]
		f.dropped = f.dropped || f.end < p.earlyEnd
	}
}

// lags reports whether a follower must not be in the ISR, because it has been behind for too long.
func (p *Partition) lags(f *follower, nowMs, lagMs int64) bool {
	return f.end < p.Ends.Log && (f.dropped || nowMs-f.caught > lagMs)
}
