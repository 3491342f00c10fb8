package metrics

import "odradek/core/api"

// WatchProduceLatency returns a function that reports the latency of the Produce requests since its previous call, in
// milliseconds. Both values are 0 if there were no requests. The function is not safe for concurrent use.
func WatchProduceLatency(s Source) func() (p50, p99 float64) {
	past := s.Latencies()[api.Produce]
	return func() (p50, p99 float64) {
		now, count := s.Latencies()[api.Produce], int64(0)
		for i, n := range now.Buckets {
			count += n - past.Buckets[i]
		}
		p50, p99 = milliseconds(&now, &past, count, 0.5), milliseconds(&now, &past, count, 0.99)
		past = now
		return p50, p99
	}
}
