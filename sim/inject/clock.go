package inject

import (
	"fmt"

	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

const dayMs = 24 * 3600 * 1000

// setWrongClock moves a node's clock by days. All strikes of a run hit the same node, because two wrong clocks can be a
// majority.
func (w *Injector) setWrongClock(b *cluster.Strike) bool {
	if w.Opt.Profile.Release != nil { // The bridge does not expose whether a released core trusts its clock.
		return false
	}
	if w.Opt.Groups.WallSpeed > 1 { // The nodes then trust their clocks.
		return false
	}
	n := b.N
	for _, other := range w.Nodes {
		if other.WrongClock.By != 0 {
			n = other
		}
	}
	days := scenario.Pick[record.UnixMillis](b.RNG, -30, -8, 8, 8, 30)
	wrong := cluster.WrongClock{By: days * dayMs, Until: min(w.Now+Second+4*b.Size, w.Opt.Safety)}
	if days < 0 {
		// A broker that has never learned the agreed time assigns timestamps by its own clock, which is a known limit.
		if !n.KnowsAgreedTime() {
			return false
		}
		wrong.Life = n.Life
	}
	n.WrongClock.Set(wrong, w.Now)
	w.Note(n.Name, fmt.Sprintf("operator: the wall clock is wrong by %d days", days))
	if n.Serving() && n.Cfg.Broker {
		w.Reach(mark.WrongClockOnBroker)
	}
	return true
}
