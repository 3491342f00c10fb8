package console

import (
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/lag"
)

func TestThroughputCountsOnlyNewRecords(t *testing.T) {
	now, topics := time.Now(), []clientlib.Topic{{Name: "a"}, {Name: "b"}, {Name: "internal", Internal: true}}
	whole := func(a, b int64) sample { return sample{ends: map[string]int64{"a": a, "b": b, "internal": a}} }
	partial := func(a, b int64, covered uint64) sample {
		s := whole(a, b)
		s.missing, s.covered = map[string]int{"b": 1}, map[string]uint64{"b": covered}
		return s
	}
	for name, test := range map[string]struct {
		from, to sample
		want     string
	}{
		"healthy":                      {whole(0, 0), whole(20, 40), "30"},
		"a partition stays offline":    {partial(0, 0, 1), partial(20, 40, 1), "≥ 30"},
		"a partition returns":          {partial(0, 0, 1), whole(20, 9000), "≥ 10"},
		"another partition is offline": {partial(0, 0, 1), partial(20, 9000, 2), "≥ 10"},
		"a topic is recreated":         {whole(0, 9000), whole(20, 1), "≥ 10"},
		"no broker responds":           {whole(5, 5), sample{}, "–"},
	} {
		test.from.at, test.to.at = now, now.Add(2*time.Second)
		if got := throughput([]sample{test.from, test.to}, topics).String(); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

func TestChartsShowWhatIsMissing(t *testing.T) {
	now, brokers := time.Now(), make([]brokerRow, chartColors+1)
	brokers[1].ID = 1
	var samples []activity
	for _, age := range []time.Duration{50, 45, 10, 5, 0} {
		samples = append(samples, activity{at: now.Add(-age * time.Second), throughput: reading{30, complete},
			lag: reading{7, incomplete}, responses: map[int32]reading{0: {1, complete}}})
	}
	samples[3].throughput = reading{}
	charts := overviewCharts(samples, brokers[:2], nil, now)
	if path := charts[0].Lines[0].Path; strings.Count(path, "M") != 3 || !strings.HasSuffix(path, "M600,25.0h0") {
		t.Errorf("the line must break at the pause and at the failure: %s", path)
	}
	charts = append(charts, overviewCharts(samples, brokers, nil, now)[2])
	for i, want := range []string{"paused. Shaded: no data for throughput", "too low", "for broker 1", "too low"} {
		if notes := strings.Join(charts[i].Notes, " "); !strings.Contains(notes, want) {
			t.Errorf("%s: the notes %q lack %q", charts[i].Title, notes, want)
		}
	}
	if latest := overviewCharts(samples[:2], nil, nil, now)[0].Lines[0].Latest; latest != "–" {
		t.Errorf("the outdated value %s appears as the current one", latest)
	}
}

func TestSamplingIsBoundedAndStops(t *testing.T) {
	s := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: startNode(t)}}).console.sharedSession
	if s.rates.running {
		t.Fatal("sampling started before the first page view")
	}
	s.rates.activity = make([]activity, activityKept)
	s.rates.running, s.rates.lastViewed = true, time.Now().Add(-ratesIdleTimeout-time.Second)
	if s.sample(func() (p50, p99 float64) { return 1, 2 }) {
		t.Error("sampling continues without a viewer")
	}
	if recent := s.rates.recentActivity(time.Now()); len(s.rates.activity) != activityKept || len(recent) != 1 {
		t.Errorf("the session keeps %d samples, and shows %d", len(s.rates.activity), len(recent))
	}
}

func TestThroughputDoesNotCompareTopicsWithDifferentIDs(t *testing.T) {
	s := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: startNode(t)}}).console.sharedSession
	if _, err := s.admin().CreateTopics(t.Context(), false, clientlib.NewTopic{Name: "a"}); err != nil {
		t.Fatal(err)
	}
	topics, err := s.allTopics(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s.topics.at, s.rates.lastViewed = time.Now().Add(time.Hour), time.Now().Add(time.Hour)
	for range 2 {
		s.sample(func() (p50, p99 float64) { return 0, 0 })
		for i := range topics { // the cached list
			topics[i].ID[0]++
		}
	}
	if got := s.rates.activity[1].throughput; got.quality == complete {
		t.Errorf("the throughput of a recreated topic is exactly %v", got)
	}
}

func TestFailedMeasurementIsNotAbsenceOfLag(t *testing.T) {
	config := clientlib.Config{Bootstrap: startNode(t)}
	p := openConsole(t, Options{Cluster: config})
	closed, err := clientlib.New(config)
	if err != nil {
		t.Fatal(err)
	}
	closed.Close()
	p.console.sharedSession.lags = lag.New(closed, nil)
	<-p.console.sharedSession.lags.Refresh()
	p.wantText(p.get("/"), "The lag of some groups is unknown")
}
