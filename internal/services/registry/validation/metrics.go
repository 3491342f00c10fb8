package validation

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/base/label"
)

// maxCountedTopics bounds the series of rejections. Further topics are counted without a name.
const maxCountedTopics = 1000

var (
	batchesDesc = prometheus.NewDesc("odradek_schema_validation_batches_total",
		"Record batches in topics with schema validation, by result: accepted, rejected or unavailable.",
		[]string{"result"}, nil)
	rejectionsDesc = prometheus.NewDesc("odradek_schema_validation_rejected_batches_total",
		"Record batches that failed schema validation, by topic.", []string{"topic"}, nil)
)

type counters struct {
	accepted, unavailable atomic.Int64

	mu       sync.Mutex
	rejected map[string]int64 // by topic
}

// Count records the final result of a batch. A batch that is invalid for another reason is not counted.
func (v *Validator) Count(topic string, rejection *record.Refusal) {
	switch c := &v.counters; {
	case rejection == nil:
		c.accepted.Add(1)
	case rejection.Code == errcode.RequestTimedOut:
		c.unavailable.Add(1)
	case slices.ContainsFunc(rejection.Records, func(r record.RecordError) bool {
		return strings.Contains(r.Message, record.SchemaFailure)
	}):
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.rejected == nil {
			c.rejected = map[string]int64{}
		}
		if c.rejected[topic] == 0 && len(c.rejected) >= maxCountedTopics {
			topic = ""
		}
		c.rejected[topic]++
	}
}

// Metrics returns the collector of the validator's Prometheus metrics.
func (v *Validator) Metrics() prometheus.Collector { return &v.counters }

func (c *counters) Describe(out chan<- *prometheus.Desc) {
	out <- batchesDesc
	out <- rejectionsDesc
}

func (c *counters) Collect(out chan<- prometheus.Metric) {
	var samples []prometheus.Metric
	results := map[string]int64{"accepted": c.accepted.Load(), "unavailable": c.unavailable.Load(), "rejected": 0}
	c.mu.Lock()
	for topic, n := range c.rejected { // any order: Prometheus sorts the samples
		results["rejected"] += n
		samples = append(samples, label.Sample(rejectionsDesc, prometheus.CounterValue, float64(n), topic))
	}
	c.mu.Unlock()
	for result, n := range results { // any order: likewise
		samples = append(samples, label.Sample(batchesDesc, prometheus.CounterValue, float64(n), result))
	}
	for _, sample := range samples {
		out <- sample
	}
}
