package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"odradek/core/security/quota"
)

// maxThrottledEntities is how many entities get their own series.
const maxThrottledEntities = 100

// quotas exports the time for which clients were throttled. If detail is set, it also exports the most throttled
// entities.
func (s *scrape) quotas(detail bool) {
	sums, worst := s.source.Throttled(maxThrottledEntities * int(flag(detail)))
	for kind := range quota.Kinds {
		s.sample(prometheus.CounterValue, "odradek_throttled_seconds_total",
			"Seconds for which clients were throttled because they exceeded a quota, by kind of quota.",
			float64(sums[kind])/1000, "kind", kind.String())
	}
	// An empty name and a name that the quota omits give the same labels.
	waits := map[[3]string]int64{}
	for _, w := range worst {
		waits[[3]string{w.Kind.String(), w.User, w.ClientID}] += w.Ms
	}
	for key, ms := range waits { // any order: Prometheus sorts the series
		s.sample(prometheus.CounterValue, "odradek_throttled_entity_seconds_total",
			"Seconds of quota throttling for each of the 100 most throttled clients. For connection quotas, the user "+
				"label is the IP address.", float64(ms)/1000,
			"kind", key[0], "user", key[1], "client_id", key[2])
	}
}
