package cli

import (
	"github.com/prometheus/client_golang/prometheus"

	"odradek/internal/base/label"
	"odradek/internal/base/trouble"
)

// healthCollector is a Prometheus collector for the number of health problems that a node detects in itself.
type healthCollector struct{ check func() []trouble.Trouble }

var troublesDesc = prometheus.NewDesc("odradek_troubles", "Number of health problems on this node, by urgency: now "+
	"(critical), soon (warning) or watch (notice). odradek cluster health describes the problems.",
	[]string{"urgency"}, nil)

// Describe implements prometheus.Collector.
func (t healthCollector) Describe(out chan<- *prometheus.Desc) { out <- troublesDesc }

// Collect counts the current problems by urgency.
func (t healthCollector) Collect(out chan<- prometheus.Metric) {
	count := map[trouble.Urgency]int{trouble.Now: 0, trouble.Soon: 0, trouble.Watch: 0}
	list := t.check()
	for i := range list {
		count[list[i].Urgency]++
	}
	for urgency, n := range count { // any order: each is a separate series
		out <- label.Sample(troublesDesc, prometheus.GaugeValue, float64(n), urgency.String())
	}
}
