package console

import (
	"net/http/httptest"
	"testing"
	"time"
)

// TestRates checks that a new topic, a recreated topic and a missing sample do not produce a false rate.
func TestRates(t *testing.T) {
	var r rates
	if got := r.writeRate("a"); got.PerSecond != -1 || got.Drawn != "" {
		t.Errorf("rate without samples: %+v", got)
	}
	start := time.Unix(0, 0)
	for i := range int64(5) {
		ends := map[string]int64{"a": 1000 + 50*i, "idle": 7}
		if i > 2 {
			ends["new"], ends["again"] = 5000, 3
		} else {
			ends["again"] = 900
		}
		r.samples = append(r.samples, sample{start.Add(time.Duration(i) * sampleEvery), ends,
			map[string]int64{"a": 100 * i}, nil, nil})
	}
	for topic, want := range map[string]float64{"a": 10, "idle": 0, "new": 0, "again": 0, "none": 0} { // any order
		if got := r.writeRate(topic); got.PerSecond != want || (got.Drawn != "") != (want > 0) {
			t.Errorf("%s: %+v, want %v", topic, got, want)
		}
	}
	if r.consumeRate("a") != 20 || r.consumeRate("idle") != -1 {
		t.Errorf("consume rates: %v and %v per second", r.consumeRate("a"), r.consumeRate("idle"))
	}
	if got := r.writeRate("a", "idle"); got.PerSecond != 10 || got.Drawn != "████" {
		t.Errorf("together: %+v", got)
	}
}

// TestWorstFirst checks that a page with many partitions shows the worst ones first.
func TestWorstFirst(t *testing.T) {
	list := make([]int, 200)
	list[150] = 7
	worse := func(a, b int) int { return b - a }
	if shown, more := worstFirst(httptest.NewRequest("GET", "/topic", nil), list,
		worse); len(shown) != maxInitialRows || shown[0] != 7 || more != 200 {
		t.Errorf("%v of %d", shown, more)
	}
	if shown, more := worstFirst(httptest.NewRequest("GET", "/topic?all=1", nil), list, worse); len(shown) != 200 ||
		shown[150] != 7 || more != 0 {
		t.Errorf("all: %v of %d", shown, more)
	}
}

func TestReturningPartitionIsNoTraffic(t *testing.T) {
	now := time.Now()
	r := rates{samples: []sample{{at: now, ends: map[string]int64{"t": 10}, missing: map[string]int{"t": 1}},
		{at: now.Add(time.Second), ends: map[string]int64{"t": 1e9}}}}
	if got := r.writeRate("t"); got.PerSecond != 0 || !got.Partly {
		t.Errorf("the rate is %+v, want an incomplete rate of 0", got)
	}
}

func TestRateCountsThePartitionsThatStayOnline(t *testing.T) {
	now := time.Now()
	var r rates
	for i, end := range []int64{0, 9000, 9300, 5000, 5300} {
		r.samples = append(r.samples, sample{at: now.Add(time.Duration(i) * 10 * time.Second),
			ends: map[string]int64{"t": end}, missing: map[string]int{"t": i / 3}})
	}
	if got := r.writeRate("t"); got.PerSecond != 20 || !got.Partly {
		t.Errorf("the rate is %+v, want an incomplete rate of 20", got)
	}
}
