package cli

import (
	"log/slog"

	"odradek/core/errcode"
	"odradek/core/mirror"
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
		return
	}
	metrics, stop := b.Mirrors(node, endpoint, log)
	a.metrics, a.stops = append(a.metrics, metrics), append(a.stops, stop)
}
