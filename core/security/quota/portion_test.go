package quota

import "testing"

// A throttled transfer uses small portions, and still reaches its rate when responses are slow.
func TestPortionsKeepTheRate(t *testing.T) {
	const rate, seconds = 1_000_000, 20
	for _, x := range []struct{ responseMs, largest int64 }{{1, 30_000}, {40, 50_000}, {90, 100_000}} {
		var p Pace
		var sum, largest int64
		for now := int64(0); now < seconds*1000; {
			if wait := p.Wait(now, rate); wait > 0 {
				now += wait
				continue
			}
			n := p.Portion(rate)
			p.Spend(now, rate, n)
			now, sum, largest = now+x.responseMs, sum+n, max(largest, n)
		}
		if sum < seconds*rate*98/100 || sum > seconds*rate*101/100 || largest > x.largest {
			t.Errorf("responses take %d ms: %d bytes per second, %d at once", x.responseMs, sum/seconds, largest)
		}
	}
}
