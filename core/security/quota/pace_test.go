package quota

import (
	"math"
	"testing"

	"pgregory.net/rapid"
)

// A greedy sender gets its rate, and exceeds it by at most one transfer and one Share after any pause.
func TestPaceKeepsItsRate(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		rate := rapid.Int64Range(1, 1<<30).Draw(r, "rate")
		piece := rapid.Int64Range(max(rate/100, 1), 3*rate).Draw(r, "piece")
		begin := rapid.Int64Range(0, 1<<40).Draw(r, "pause")
		const seconds = 20
		var p Pace
		var spent int64
		for now := begin; now < begin+seconds*1000; {
			if wait := p.Wait(now, rate); wait > 0 {
				now += wait
				continue
			}
			p.Spend(now, rate, piece)
			spent += piece
		}
		if least, most := seconds*rate-Share(rate), seconds*rate+piece+Share(rate); spent < least || spent > most {
			r.Fatalf("%d bytes were spent, want %d to %d", spent, least, most)
		}
	})
}

func TestRateChangeAppliesImmediately(t *testing.T) {
	for _, rate := range []int64{0, 1 << 30, math.MaxInt64} {
		var p Pace
		p.Spend(5, 1, 1<<20)
		if wait := p.Wait(1000, 1); wait != ShareMs {
			t.Fatalf("a megabyte at one byte per second waits %d ms", wait)
		}
		if wait := p.Wait(1000+ShareMs, rate); wait != 0 {
			t.Errorf("at a rate of %d it waits %d ms more", rate, wait)
		}
	}
}
