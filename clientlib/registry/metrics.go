package registry

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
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

type metrics struct {
	store     *Store
	requests  *prometheus.CounterVec
	durations *prometheus.HistogramVec
	fromStore []*prometheus.Desc
}

func newMetrics(store *Store) *metrics {
	m := &metrics{store: store}
	m.requests = prometheus.NewCounterVec(prometheus.CounterOpts{Name: metricPrefix + "requests_total",
		Help: "Authenticated schema registry requests, by operation and error_code (200 for success)."},
		[]string{"request", "code"})
	m.durations = prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: metricPrefix + "request_seconds",
		Help:    "Time to handle a schema registry request, in seconds.",
		Buckets: prometheus.ExponentialBuckets(0.001, 4, 8)}, []string{"request"})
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
	m.requests.WithLabelValues(name, strconv.Itoa(code)).Inc()
	m.durations.WithLabelValues(name).Observe(elapsed.Seconds())
}

func (m *metrics) Describe(out chan<- *prometheus.Desc) {
	m.requests.Describe(out)
	m.durations.Describe(out)
	for _, desc := range m.fromStore {
		out <- desc
	}
}

func (m *metrics) Collect(out chan<- prometheus.Metric) {
	if _, exists := m.store.node.Image().Topic(m.store.cfg.Topic); exists && m.store.View().End() == 0 {
		m.store.requestRound() // another node created the topic, and this one has had no request since
	}
	m.requests.Collect(out)
	m.durations.Collect(out)
	for i, metric := range storeMetrics {
		out <- prometheus.MustNewConstMetric(m.fromStore[i], metric.kind, float64(metric.value(m.store)))
	}
}
