package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"odradek/core/quota"
)

// throttledMax is how many entities have a series of their own.
const throttledMax = 100

// quotas tells for how long clients were told to wait. With whole, those that waited longest are named.
func (s *scrape) quotas(whole bool) {
	sums, worst := s.source.Throttled(throttledMax * int(flag(whole)))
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
	for of, ms := range waits { // any order: Prometheus sorts
		s.sample(prometheus.CounterValue, "odradek_throttled_entity_seconds_total",
			"Seconds of quota throttling for each of the 100 most throttled clients. For connection quotas, the user "+
				"label is the IP address.", float64(ms)/1000,
			"kind", of[0], "user", of[1], "client_id", of[2])
	}
}
