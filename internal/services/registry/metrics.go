package registry

import (
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/internal/base/label"
)

const metricPrefix = "odradek_schema_registry_"

// storeMetrics are read from the store at each scrape.
var storeMetrics = []struct {
	name, help string
	kind       prometheus.ValueType
	value      func(*Store) int64
}{
	{"subjects", "Subjects in the schema registry, including soft-deleted ones.",
		prometheus.GaugeValue, func(s *Store) int64 { return int64(s.View().Stats().Subjects) }},
	{"versions", "Schema versions in the registry, including soft-deleted ones.",
		prometheus.GaugeValue, func(s *Store) int64 { return int64(s.View().Stats().Versions) }},
	{"schema_bytes", "Bytes of schema text in the registry. New versions are rejected at 512 MiB.",
		prometheus.GaugeValue, func(s *Store) int64 { return s.View().Stats().Bytes }},
	{"offset", "Offset up to which this node has applied the schemas topic.",
		prometheus.GaugeValue, func(s *Store) int64 { return s.View().End() }},
	{"skipped_records_total", "Records of the schemas topic that this node could not read.",
		prometheus.CounterValue, func(s *Store) int64 { return s.View().Stats().Skipped }},
	{"id_conflicts_total", "Records of the schemas topic that claim the ID of a different schema.",
		prometheus.CounterValue, func(s *Store) int64 { return s.View().Stats().Conflicts }},
	{"write_conflicts_total", "Appends to the schemas topic that were retried because another write came first.",
		prometheus.CounterValue, func(s *Store) int64 { return s.conflicts.Load() }},
}

var (
	requestsDesc = prometheus.NewDesc(metricPrefix+"requests_total",
		"Authenticated schema registry requests, by operation and error_code (200 for success).",
		[]string{"request", "code"}, nil)
	durationsDesc = prometheus.NewDesc(metricPrefix+"request_seconds",
		"Time to handle a schema registry request, in seconds.", []string{"request"}, nil)
	durationBounds = prometheus.ExponentialBuckets(0.001, 4, 8)
)

// requestStats describes the requests of one route.
type requestStats struct {
	byCode  map[int]uint64
	buckets map[float64]uint64 // cumulative, by upper bound
	seconds float64
}

type metrics struct {
	store     *Store
	fromStore []*prometheus.Desc

	mu       sync.Mutex
	requests map[string]*requestStats
}

func newMetrics(store *Store) *metrics {
	m := &metrics{store: store, requests: map[string]*requestStats{}}
	for _, metric := range storeMetrics {
		m.fromStore = append(m.fromStore, prometheus.NewDesc(metricPrefix+metric.name, metric.help, nil, nil))
	}
	return m
}

// Metrics returns the collector of the registry's Prometheus metrics.
func (s *Server) Metrics() prometheus.Collector { return s.metrics }

func (m *metrics) observe(r *route, code int, elapsed time.Duration) {
	name := "Unknown"
	if r != nil {
		name = r.name
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	stats := m.requests[name]
	if stats == nil {
		stats = &requestStats{byCode: map[int]uint64{}, buckets: map[float64]uint64{}}
		m.requests[name] = stats
	}
	stats.byCode[code]++
	stats.seconds += elapsed.Seconds()
	for _, bound := range durationBounds {
		if elapsed.Seconds() <= bound {
			stats.buckets[bound]++
		}
	}
}

func (m *metrics) requestSamples() (samples []prometheus.Metric) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for name, stats := range m.requests { // any order: Prometheus sorts the samples
		total, buckets := uint64(0), map[float64]uint64{}
		for code, n := range stats.byCode { // any order: likewise
			total += n
			samples = append(samples,
				label.Sample(requestsDesc, prometheus.CounterValue, float64(n), name, strconv.Itoa(code)))
		}
		for _, bound := range durationBounds {
			buckets[bound] = stats.buckets[bound]
		}
		samples = append(samples, label.Histogram(durationsDesc, total, stats.seconds, buckets, name))
	}
	return samples
}

func (m *metrics) Describe(out chan<- *prometheus.Desc) {
	out <- requestsDesc
	out <- durationsDesc
	for _, desc := range m.fromStore {
		out <- desc
	}
}

func (m *metrics) Collect(out chan<- prometheus.Metric) {
	if _, exists := m.store.node.Image().Topic(m.store.cfg.Topic); exists && m.store.View().End() == 0 {
		m.store.requestRound() // another node created the topic, and this node has not loaded it yet
	}
	for _, sample := range m.requestSamples() {
		out <- sample
	}
	for i, metric := range storeMetrics {
		out <- label.Sample(m.fromStore[i], metric.kind, float64(metric.value(m.store)))
	}
}
