package lifecycle

import "testing"

func TestOnlyRepeatedLatenessIsAnOverload(t *testing.T) {
	var o overload
	expect := func(when string, graceMs int64) {
		t.Helper()
		if o.graceMs != graceMs {
			t.Errorf("%s, the grace period is %d ms, expected %d", when, o.graceMs, graceMs)
		}
	}
	for i := range int64(100) {
		o.observe(i*100, i*100+minLatenessMs-1)
	}
	expect("with punctual timers", 0)
	for i := range int64(100) {
		o.observe(10_000+i, 12_000+i)
	}
	expect("after one pause", 0)
	for i := range int64(overloadSamples) {
		o.observe(30_000+i*500, 30_200+i*500)
	}
	expect("under load", 200*gracePerLateness)
	o.observe(45_000, 45_000)
	expect("after the load", 0)
}
