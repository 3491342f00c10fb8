package console

import (
	"context"
	"slices"
	"sync"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/lag"
)

// Node is the broker in whose process a console runs.
type Node struct {
	ID int32
	// WatchProduceLatency returns a function that reports the latency of the broker's Produce requests since its
	// previous call, in milliseconds, or 0 without requests. No Kafka request returns these values.
	WatchProduceLatency func() func() (p50, p99 float64)
}

// quality describes how much of the cluster a reading covers.
type quality uint8

const (
	unmeasured quality = iota // the measurement failed
	noValue                   // there is nothing to measure yet
	incomplete                // the value omits partitions or groups
	complete
)

// reading is one measured value.
type reading struct {
	value   float64
	quality quality
}

func (r reading) known() bool { return r.quality >= incomplete }

// activity holds the readings for the overview's charts at one time.
type activity struct {
	at                     time.Time
	throughput, lag        reading
	produceP50, produceP99 reading
	responses              map[int32]reading // by broker, in milliseconds
}

// activityKept is the number of samples that fill a chart.
const activityKept = int(ratesWindow/sampleEvery) + 1

// record appends a sample for the charts. The caller must hold mu.
func (r *rates) record(a *activity) {
	r.activity = append(r.activity[max(len(r.activity)+1-activityKept, 0):], *a)
}

// recentActivity returns the samples within ratesWindow of now, oldest first.
func (r *rates) recentActivity(now time.Time) []activity {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.activity), func(a activity) bool { return now.Sub(a.at) > ratesWindow })
}

// throughput returns the records per second that non-internal topics received between the last two samples.
func throughput(samples []sample, topics []clientlib.Topic) reading {
	if len(samples) < 2 {
		return reading{quality: noValue}
	}
	from, to := &samples[len(samples)-2], &samples[len(samples)-1]
	out, counted := reading{quality: complete}, 0
	for i := range topics {
		name := topics[i].Name
		_, known := from.ends[name]
		if topics[i].Internal || !known && to.ends[name] == 0 && to.missing[name] == 0 { // a new topic without records
			continue
		}
		added, same := to.addedSince(from, name)
		if same {
			out.value += float64(added) / to.at.Sub(from.at).Seconds()
			counted++
		}
		if !same || to.missing[name] > 0 {
			out.quality = incomplete
		}
	}
	if counted == 0 && out.quality == incomplete {
		return reading{}
	}
	return out
}

// totalLag sums the latest lag measurement of all groups.
func (s *session) totalLag(topics []clientlib.Topic) reading {
	groups, at, err := s.lags.Last()
	switch {
	case at.IsZero():
		return reading{quality: noValue}
	case time.Since(at) > 2*lag.Every, err != nil && len(groups) == 0:
		return reading{}
	}
	out := reading{quality: complete}
	for i := range groups {
		out.value += float64(groups[i].Lag)
	}
	if err != nil || clientlib.GroupsTopic.CheckIn(topics) != nil ||
		slices.ContainsFunc(groups, func(g lag.Group) bool { return g.Partly }) {
		out.quality = incomplete
	}
	return out
}

// responseTimes measures the round trip of an ApiVersions request to each broker. It takes the faster of two requests,
// because one may have to connect, or wait behind another request of the session.
func (s *session) responseTimes(ctx context.Context) map[int32]reading {
	ctx, cancel := context.WithTimeout(ctx, brokerTimeout)
	defer cancel()
	cluster, err := s.admin().Cluster(ctx)
	if err != nil {
		return nil
	}
	out := map[int32]reading{}
	var mu sync.Mutex
	var probes sync.WaitGroup
	for _, b := range cluster.Brokers {
		probes.Go(func() {
			fastest := brokerTimeout
			for range 2 {
				start := time.Now()
				if _, err := s.admin().APIVersions(ctx, b.ID); err != nil {
					return
				}
				fastest = min(fastest, time.Since(start))
			}
			mu.Lock()
			defer mu.Unlock()
			out[b.ID] = reading{fastest.Seconds() * 1e3, complete}
		})
	}
	probes.Wait()
	return out
}

// latencyReading converts a result of Node.WatchProduceLatency.
func latencyReading(ms float64) reading {
	if ms == 0 {
		return reading{quality: noValue}
	}
	return reading{ms, complete}
}
