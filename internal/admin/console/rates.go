package console

import (
	"context"
	"hash/maphash"
	"strings"
	"sync"
	"time"

	"odradek/clientlib"
)

const (
	sampleEvery = 5 * time.Second
	// meanWindow is the period over which a write rate is averaged.
	meanWindow = 30 * time.Second
	// ratesWindow is how far back the sparklines reach.
	ratesWindow = 10 * time.Minute
	// ratesIdleTimeout is how long sampling continues after the last page view.
	ratesIdleTimeout = 2 * time.Minute
	// ratesMaxPartitions limits the partitions whose end offsets are sampled. A larger cluster shows no rates.
	ratesMaxPartitions = 50_000
	sparklineBars      = 12 // bars in a sparkline
)

// sample holds the sum of the end offsets of each topic at one time.
type sample struct {
	at   time.Time
	ends map[string]int64
	read map[string]int64 // the sum of the committed offsets of each topic

	missing map[string]int // the number of partitions of each topic that ends omits
	// covered is a checksum of each topic's ID and of its partitions that ends includes.
	covered map[string]uint64
}

// addedSince returns the number of records that a topic received after an earlier sample. It returns false if the
// samples cover different logs. Otherwise, the whole log of a partition that comes back online would count as new.
func (s *sample) addedSince(earlier *sample, topic string) (int64, bool) {
	before, known := earlier.ends[topic]
	after, still := s.ends[topic]
	if !known || !still || after < before || earlier.covered[topic] != s.covered[topic] ||
		earlier.missing[topic] != s.missing[topic] {
		return 0, false
	}
	return after - before, true
}

// rates measures records per second for each topic from the growth of its end offsets, which any client can read.
type rates struct {
	mu         sync.Mutex
	samples    []sample
	activity   []activity // kept while sampling is paused
	lastViewed time.Time
	running    bool
}

// rate is the recent write rate of a topic.
type rate struct {
	PerSecond float64 // over meanWindow; -1 if not known yet
	Drawn     string  // the sparkline; empty if there are too few samples
	Partly    bool    // the rate omits partitions
}

// watch records a page view, and starts sampling if it is not running.
func (s *session) watch() {
	r := &s.rates
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lastViewed = time.Now()
	if r.running {
		return
	}
	r.running = true
	go func() {
		produceLatency := func() (p50, p99 float64) { return 0, 0 }
		if s.node != nil {
			produceLatency = s.node.WatchProduceLatency()
		}
		for start := time.Now(); s.sample(produceLatency); start = time.Now() {
			time.Sleep(max(sampleEvery-time.Since(start), sampleEvery/2))
		}
	}()
}

// stop ends the sampling after the next sample.
func (r *rates) stop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lastViewed = time.Time{}
}

var partitionSeed = maphash.MakeSeed()

// sample records the end offsets of all logs, and the readings for the charts. It returns false once no page has been
// viewed for ratesIdleTimeout.
func (s *session) sample(produceLatency func() (p50, p99 float64)) bool {
	r := &s.rates
	responses := s.responseTimes(context.Background())
	p50, p99 := produceLatency()
	ctx, cancel := context.WithTimeout(context.Background(), sampleEvery)
	defer cancel()
	var parts []clientlib.TopicPartition
	topics, err := s.allTopics(ctx)
	for i := range topics {
		parts = append(parts, partitionsOf(&topics[i])...)
	}
	now := time.Now() // healthy brokers respond at once, even if another one delays the result
	ends, missing, covered := map[string]int64{}, map[string]int{}, map[string]uint64{}
	for i := range topics {
		covered[topics[i].Name] = maphash.Comparable(partitionSeed, topics[i].ID)
	}
	for _, p := range parts {
		missing[p.Topic]++
	}
	if err == nil && len(parts) > 0 && len(parts) <= ratesMaxPartitions {
		list, _ := s.admin().Impatient(sampleEvery).Offsets(ctx, clientlib.OffsetLatest, false, parts...)
		for _, o := range list {
			ends[o.Topic] += o.Offset
			covered[o.Topic] += maphash.Comparable(partitionSeed, o.Partition)
			if missing[o.Topic]--; missing[o.Topic] == 0 {
				delete(missing, o.Topic)
			}
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.samples = append(r.samples, sample{now, ends, s.committed(), missing, covered})
	a := activity{at: now, responses: responses, produceP50: latencyReading(p50), produceP99: latencyReading(p99)}
	if err == nil {
		a.throughput, a.lag = throughput(r.samples, topics), s.totalLag(topics)
	}
	r.record(&a)
	for now.Sub(r.samples[0].at) > ratesWindow+sampleEvery {
		r.samples = r.samples[1:]
	}
	if now.Sub(r.lastViewed) > ratesIdleTimeout {
		r.running, r.samples = false, nil
	}
	return r.running
}

// committed sums the committed offsets of all groups for each topic, from the latest lag measurement.
func (s *session) committed() map[string]int64 {
	s.lags.Refresh()
	groups, _, _ := s.lags.Last()
	out := map[string]int64{}
	for i := range groups {
		for _, p := range groups[i].Partitions {
			out[p.Topic] += max(p.Offset, 0)
		}
	}
	return out
}

// consumeRate returns the records per second that groups consume from a topic, or -1 if that is not known yet. It
// averages over a minute, because committed offsets are sampled less often than end offsets.
func (r *rates) consumeRate(topic string) float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := len(r.samples)
	if n < 2 {
		return -1
	}
	first, last := &r.samples[max(n-13, 0)], &r.samples[n-1]
	before, known := first.read[topic]
	if !known {
		return -1
	}
	return float64(max(last.read[topic]-before, 0)) / last.at.Sub(first.at).Seconds()
}

// addedDuring returns the number of records that a topic received between the first and the last sample. If those cover
// different logs, it omits only the intervals in which the logs changed.
func addedDuring(samples []sample, topic string) int64 {
	sum, same := samples[len(samples)-1].addedSince(&samples[0], topic)
	if same {
		return sum
	}
	for i := 1; i < len(samples); i++ {
		added, _ := samples[i].addedSince(&samples[i-1], topic)
		sum += added
	}
	return sum
}

// writeRate returns the combined write rate of the given topics.
func (r *rates) writeRate(topics ...string) rate {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := rate{PerSecond: -1}
	n := len(r.samples)
	if n < 2 {
		return out
	}
	added := func(from, to int) float64 { // records per second
		sum := int64(0)
		for _, topic := range topics {
			sum += addedDuring(r.samples[from:to+1], topic)
		}
		return float64(sum) / r.samples[to].at.Sub(r.samples[from].at).Seconds()
	}
	first := n - 2 // a slow broker or a quota makes the samples less frequent
	for first > 0 && r.samples[n-1].at.Sub(r.samples[first-1].at) < meanWindow+sampleEvery/2 {
		first--
	}
	out.PerSecond = added(first, n-1)
	for _, topic := range topics {
		out.Partly = out.Partly || r.samples[first].missing[topic]+r.samples[n-1].missing[topic] > 0
	}
	const bars = "▁▂▃▄▅▆▇█"
	width := max(n/sparklineBars, 1)
	var buckets []float64
	peak := 0.0
	for to := n - 1; to-width >= 0 && len(buckets) < sparklineBars; to -= width {
		buckets = append(buckets, added(to-width, to))
		peak = max(peak, buckets[len(buckets)-1])
	}
	if peak == 0 || len(buckets) < 3 {
		return out
	}
	var line strings.Builder
	for i := len(buckets) - 1; i >= 0; i-- {
		line.WriteRune([]rune(bars)[int(buckets[i]/peak*7)])
	}
	out.Drawn = line.String()
	return out
}
