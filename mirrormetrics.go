package main

import (
	"cmp"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/internal/mirroring"
	"odradek/internal/mirroring/host"
	"odradek/node/metrics/label"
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
		"Topics of a mirror that are stopped or in conflict, or whose source has grown since their promotion.",
		[]string{"mirror"}, nil)
)

// mirrorMetrics collects the metrics of a broker's mirrors.
type mirrorMetrics struct {
	image   func() *image.Image
	service *host.Service
}

// Describe implements prometheus.Collector.
func (c mirrorMetrics) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{mirrorAge, mirrorLag, mirrorBytes, mirrorSkipped, mirrorProblems} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (c mirrorMetrics) Collect(out chan<- prometheus.Metric) {
	img := c.image()
	for m := range img.Mirrors() {
		sample := func(d *prometheus.Desc, kind prometheus.ValueType, value float64) {
			out <- label.Sample(d, kind, value, m.Name)
		}
		copier, rounds := c.service.Reports(m.Name)
		active, problems := !m.Closed, 0
		for t, state := range img.MirroredTopics(m.Name) {
			active = active || state.State == mirror.Copying
			if state.State == mirror.Stopped || state.State == mirror.Conflict ||
				mirroring.Uncopied(state, rounds.SourceEnds[t.ID]) > 0 {
				problems++
			}
		}
		if since := time.UnixMilli(int64(cmp.Or(m.Point.Time, m.Created))); active {
			sample(mirrorAge, prometheus.GaugeValue, time.Since(since).Seconds())
		}
		sample(mirrorLag, prometheus.GaugeValue, float64(copier.Lag))
		sample(mirrorBytes, prometheus.CounterValue, float64(copier.Bytes))
		sample(mirrorSkipped, prometheus.CounterValue, float64(copier.Skipped))
		sample(mirrorProblems, prometheus.GaugeValue, float64(problems))
	}
}
