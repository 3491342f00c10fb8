// Package metrics exports the state of a broker's mirrors to Prometheus. It is separate from package host, which the
// Go client imports.
package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"odradek/internal/base/label"
	"odradek/internal/services/mirroring/host"
)

var (
	mirrorAge = prometheus.NewDesc("odradek_mirror_recovery_point_age_seconds",
		"Age in seconds of a mirror's recovery point, or of a mirror that has none. Absent after its promotion.",
		[]string{"mirror"}, nil)
	mirrorLag = prometheus.NewDesc("odradek_mirror_lag_offsets",
		"Offsets of the source that are not copied yet, in the partitions that this broker leads.",
		[]string{"mirror"}, nil)
	mirrorBytes = prometheus.NewDesc("odradek_mirror_bytes_total",
		"Bytes of records that this broker has fetched from a mirror's source.", []string{"mirror"}, nil)
	mirrorSkipped = prometheus.NewDesc("odradek_mirror_skipped_offsets_total",
		"Offsets that a mirror's source had deleted before this broker could copy them.", []string{"mirror"}, nil)
	mirrorProblems = prometheus.NewDesc("odradek_mirror_problem_topics",
		"Topics of a mirror that are stopped or in conflict, or that its source has created, recreated or written "+
			"to since the promotion.",
		[]string{"mirror"}, nil)
	mirrorFailing = prometheus.NewDesc("odradek_mirror_failing",
		"1 if this broker knows of an error or a problem topic that makes odradek mirror status fail, otherwise 0.",
		[]string{"mirror"}, nil)
	mirrorGaps = prometheus.NewDesc("odradek_mirror_gaps",
		"Warnings about state of a mirror's source that this cluster lacks. Only one broker counts them.",
		[]string{"mirror"}, nil)
)

// New returns a collector for the mirrors that stats reports.
func New(stats func() []host.Stats) prometheus.Collector { return mirrorMetrics{stats} }

// mirrorMetrics collects the metrics of a broker's mirrors.
type mirrorMetrics struct{ stats func() []host.Stats }

// Describe implements prometheus.Collector.
func (c mirrorMetrics) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{mirrorAge, mirrorLag, mirrorBytes, mirrorSkipped, mirrorProblems,
		mirrorFailing, mirrorGaps} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (c mirrorMetrics) Collect(out chan<- prometheus.Metric) {
	for _, m := range c.stats() {
		if m.Active {
			out <- label.Sample(mirrorAge, prometheus.GaugeValue, m.Age.Seconds(), m.Name)
		}
		out <- label.Sample(mirrorLag, prometheus.GaugeValue, float64(m.Lag), m.Name)
		out <- label.Sample(mirrorBytes, prometheus.CounterValue, float64(m.Bytes), m.Name)
		out <- label.Sample(mirrorSkipped, prometheus.CounterValue, float64(m.Skipped), m.Name)
		out <- label.Sample(mirrorProblems, prometheus.GaugeValue, float64(m.Problems), m.Name)
		out <- label.Sample(mirrorGaps, prometheus.GaugeValue, float64(m.Gaps), m.Name)
		failing := 0.0
		if m.Failing {
			failing = 1
		}
		out <- label.Sample(mirrorFailing, prometheus.GaugeValue, failing, m.Name)
	}
}
