package metrics

import (
	"compress/gzip"
	"io"
	"iter"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/internal/base/label"
)

// manySeries has two metrics of several chunks each.
type manySeries struct{ beforeMetric func() }

func (manySeries) Describe(chan<- *prometheus.Desc) {}

func (m manySeries) Collect(out chan<- prometheus.Metric) {
	for series := range m.Series() {
		out <- series
	}
}

func (m manySeries) Series() iter.Seq[prometheus.Metric] {
	return func(yield func(prometheus.Metric) bool) {
		for _, name := range []string{"first", "second"} {
			m.beforeMetric()
			desc := prometheus.NewDesc(name, "Help.", []string{"n"}, nil)
			for i := range 5000 {
				if !yield(label.Sample(desc, prometheus.GaugeValue, 1, strconv.Itoa(i))) {
					return
				}
			}
		}
	}
}

func TestDetailStreamsLargeCollectors(t *testing.T) {
	var sent []int
	w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil)
	r.Header.Set("Accept-Encoding", "gzip")
	_, detail := Handlers(newOddNamesNode(t), manySeries{func() { sent = append(sent, w.Body.Len()) }})
	detail.ServeHTTP(w, r)
	if sent[1] == sent[0] {
		t.Error("the first metric was still in memory when the second was collected")
	}
	body, err := gzip.NewReader(w.Body)
	if err != nil {
		t.Fatal(err)
	}
	page, err := io.ReadAll(body)
	for text, want := range map[string]int{"\nfirst{": 5000, "\nsecond{": 5000, "# TYPE first ": 1, "# HELP second ": 1,
		"\nkafka_brokers ": 1} { // any order
		if got := strings.Count(string(page), text); got != want || err != nil {
			t.Errorf("%q occurs %d times, want %d (error: %v)", text, got, want, err)
		}
	}
}
