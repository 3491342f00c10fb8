package metrics

import "odradek/node/telemetry"

// clientTelemetry reports the broker's side of client telemetry. The clients' own series have their own endpoint.
func (s *scrape) clientTelemetry() {
	source, ok := s.source.(interface{ Telemetry() *telemetry.Receiver })
	if !ok {
		return
	}
	c := source.Telemetry().Counts()
	s.gauge("odradek_telemetry_clients", "Number of clients that use this broker for telemetry.", c.Clients)
	s.gauge("odradek_telemetry_series", "Number of series in /metrics/clients.", c.Series)
	for result, n := range map[string]int64{"accepted": c.Accepted, "rejected": c.Rejected} { // any order
		s.counter("odradek_telemetry_pushes_total", "PushTelemetry requests, by result (accepted or rejected).", n,
			"result", result)
	}
	dropped := map[string]int64{"series": c.DroppedSeries, "client": c.EvictedClients, "forward": c.NotForwarded}
	for kind, n := range dropped { // any order: Prometheus sorts
		s.counter("odradek_telemetry_dropped_total", "Series and clients beyond the limits, and pushes that were "+
			"not forwarded, by kind (series, client or forward).", n, "kind", kind)
	}
}
