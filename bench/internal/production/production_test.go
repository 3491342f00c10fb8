package production

import (
	"os"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	RunIfChild()
	os.Exit(m.Run())
}

func TestOnlyLastingGrowthCounts(t *testing.T) {
	for _, c := range []struct {
		samples []float64
		grows   bool
	}{
		{[]float64{100, 110, 120, 130, 140, 150, 160, 170, 180}, true},
		{[]float64{10, 50, 100, 150, 150, 151, 150, 152, 151}, false},
		{[]float64{100, 100, 100, 101, 101, 101, 101, 900, 101}, false},
		{[]float64{1, 2, 3, 4, 5, 6, 7, 8, 9}, false},
	} {
		if trend := (Trend{Noise: 5, Samples: c.samples}); trend.Grows() != c.grows {
			t.Errorf("%v: Grows returns %t", c.samples, !c.grows)
		}
	}
}

func TestCheckNamesEachBrokenRule(t *testing.T) {
	for _, r := range []Result{{Fenced: 1}, {Dropped: 1}, {Memory: MemoryLimit + 1}} {
		if r.Check() == nil {
			t.Errorf("%+v passes", r)
		}
	}
	if err := (&Result{LongestWait: time.Hour, Memory: MemoryLimit}).Check(); err != nil {
		t.Errorf("a slow machine fails: %v", err)
	}
}
