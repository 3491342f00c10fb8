package telemetry

import (
	"net/http"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"odradek/internal/base/label"
)

// clientLabels are the labels that the broker adds to each series.
var clientLabels = []string{"client_id", "client_instance_id"}

// Counts holds statistics about the receiver itself.
type Counts struct {
	Clients, Series                             int64
	Accepted, Rejected                          int64 // numbers of pushes
	DroppedSeries, EvictedClients, NotForwarded int64
}

// Counts returns the current counts.
func (r *Receiver) Counts() Counts {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.expire()
	return Counts{int64(len(r.clients)), int64(r.series), r.accepted.Load(), r.rejected.Load(), r.droppedSeries.Load(),
		r.evicted.Load(), r.forwarder.dropped.Load()}
}

// Handler serves the clients' series to Prometheus.
func (r *Receiver) Handler() http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collector{r})
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{MaxRequestsInFlight: 4})
}

type collector struct{ *Receiver }

// Describe sends nothing, because the clients choose the series.
func (collector) Describe(chan<- *prometheus.Desc) {}

func (r collector) Collect(out chan<- prometheus.Metric) {
	for _, c := range r.snapshot() {
		instance := c.instance.String()
		for key, s := range c.series { // any order: the registry sorts
			parts := strings.Split(key, "\x00")
			names, values := slices.Clone(clientLabels), []string{c.clientID, instance}
			for _, pair := range parts[1:] {
				name, value, _ := strings.Cut(pair, "=")
				names, values = append(names, name), append(values, value)
			}
			kind := prometheus.GaugeValue
			if strings.HasSuffix(parts[0], "_total") { // by name, because all clients must agree on a metric's type
				kind = prometheus.CounterValue
			}
			desc := prometheus.NewDesc(parts[0], "Pushed by clients.", names, nil)
			out <- label.Sample(desc, kind, s.value, values...)
		}
	}
}
