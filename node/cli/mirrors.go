package cli

import (
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/internal/base/label"
	"odradek/node/metrics"
	"odradek/node/runtime"
)

// startMirrors starts cluster mirroring on a broker that has mirror.sources.dir.
func (a *embeddedServices) startMirrors(b *Services, node *runtime.Node, log *slog.Logger) {
	if cfg := node.Config(); b.Mirrors == nil || !cfg.Broker || cfg.Mirror.Dir == "" {
		return
	}
	endpoint, ok := node.BrokerEndpoint()
	if !ok {
		reason := runtime.ErrNoOwnCredentials.Error()
		log.Warn("mirror-failing", "reason", reason)
		node.SetMirrorAnnotator(func(_ *mirror.DescribeRequest, resp *mirror.DescribeResponse) {
			resp.Probed, resp.ProbeCode, resp.ProbeError = true, errcode.UnknownServerError, reason
			for i := range resp.Mirrors {
				resp.Mirrors[i].Error = reason
			}
		})
		a.metrics = append(a.metrics, metrics.Bounded{Collector: failingMirrors(node)})
		return
	}
	collector, stop := b.Mirrors(node, endpoint, log)
	a.metrics, a.stops = append(a.metrics, metrics.Bounded{Collector: collector}), append(a.stops, stop)
}

// failingMirrors reports all mirrors as failing, for a broker that cannot run them.
func failingMirrors(node *runtime.Node) prometheus.Collector {
	failing := prometheus.NewDesc("odradek_mirror_failing", "1, because this broker cannot run mirrors.",
		[]string{"mirror"}, nil)
	return prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		for m := range node.Image().Mirrors() {
			out <- label.Sample(failing, prometheus.GaugeValue, 1, m.Name)
		}
	})
}
