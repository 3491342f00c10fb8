package httpproxy

import (
	"maps"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/internal/base/label"
	"odradek/net/tcp/fair"
)

const metricPrefix = "odradek_http_proxy_"

var (
	requestsDesc = prometheus.NewDesc(metricPrefix+"requests_total",
		"Authenticated HTTP API requests, by operation and error_code (200 for success).",
		[]string{"request", "code"}, nil)
	durationsDesc = prometheus.NewDesc(metricPrefix+"request_seconds",
		"Time to handle an HTTP API request, in seconds.", []string{"request"}, nil)
	recordsDesc = prometheus.NewDesc(metricPrefix+"records_total",
		"Records of the HTTP API, by result: produced, failed or read.", []string{"result"}, nil)
	slotsDesc = prometheus.NewDesc(metricPrefix+"slots_used",
		"HTTP API requests that hold a slot, by kind of slot.", []string{"kind"}, nil)
	waitingDesc = prometheus.NewDesc(metricPrefix+"slots_waiting",
		"HTTP API requests that wait for a slot, by kind of slot.", []string{"kind"}, nil)
	durationBounds = prometheus.ExponentialBuckets(0.001, 4, 9)
)

// requestStats describes the requests of one operation.
type requestStats struct {
	byCode  map[int]uint64
	buckets map[float64]uint64 // cumulative, by upper bound
	count   uint64
	seconds float64
}

type metrics struct {
	slots map[string]*fair.Slots

	mu       sync.Mutex
	requests map[string]*requestStats
	records  map[string]int
}

func newMetrics(p *Proxy) *metrics {
	return &metrics{requests: map[string]*requestStats{}, records: map[string]int{},
		slots: map[string]*fair.Slots{"produce": p.produces, "read": p.reads, "large-body": p.largeBodies,
			"decode": p.decoders, "parser": p.parsers}}
}

// Metrics returns the collector of the proxy's Prometheus metrics.
func (p *Proxy) Metrics() prometheus.Collector { return p.metrics }

func (m *metrics) observe(request string, code int, elapsed time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	stats := m.requests[request]
	if stats == nil {
		stats = &requestStats{byCode: map[int]uint64{}, buckets: map[float64]uint64{}}
		for _, bound := range durationBounds {
			stats.buckets[bound] = 0
		}
		m.requests[request] = stats
	}
	stats.byCode[code]++
	stats.count, stats.seconds = stats.count+1, stats.seconds+elapsed.Seconds()
	for _, bound := range durationBounds {
		if elapsed.Seconds() <= bound {
			stats.buckets[bound]++
		}
	}
}

func (m *metrics) countRecords(result string, n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.records[result] += n
}

// counters returns the counter and histogram samples. Their order does not matter, because Prometheus sorts them.
func (m *metrics) counters() (samples []prometheus.Metric) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for request, stats := range m.requests {
		for code, n := range stats.byCode {
			samples = append(samples,
				label.Sample(requestsDesc, prometheus.CounterValue, float64(n), request, strconv.Itoa(code)))
		}
		samples = append(samples,
			label.Histogram(durationsDesc, stats.count, stats.seconds, maps.Clone(stats.buckets), request))
	}
	for result, n := range m.records {
		samples = append(samples, label.Sample(recordsDesc, prometheus.CounterValue, float64(n), result))
	}
	return samples
}

func (m *metrics) Describe(out chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{requestsDesc, durationsDesc, recordsDesc, slotsDesc, waitingDesc} {
		out <- desc
	}
}

func (m *metrics) Collect(out chan<- prometheus.Metric) {
	for _, sample := range m.counters() {
		out <- sample
	}
	for kind, slots := range m.slots {
		held, waiting := slots.Usage()
		out <- label.Sample(slotsDesc, prometheus.GaugeValue, float64(held), kind)
		out <- label.Sample(waitingDesc, prometheus.GaugeValue, float64(waiting), kind)
	}
}
