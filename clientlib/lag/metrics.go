package lag

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// patience bounds how long a scrape waits for groups. Then it tells what was known before.
const patience = 3 * time.Second

// Collector tells Prometheus of groups, under the names of kafka_exporter.
type Collector struct{ reader *Reader }

// NewCollector returns a collector of what a reader knows. Nothing is asked until somebody scrapes.
func NewCollector(r *Reader) *Collector { return &Collector{r} }

// Describe does nothing: which series there are depends on the groups.
func (c *Collector) Describe(chan<- *prometheus.Desc) {}

var (
	ofPartition = []string{"consumergroup", "topic", "partition"}

	current = prometheus.NewDesc("kafka_consumergroup_current_offset",
		"Offset that the consumer group has committed for the partition.", ofPartition, nil)
	behind = prometheus.NewDesc("kafka_consumergroup_lag", "Consumer lag of the group in the partition, in records.",
		ofPartition, nil)
	seconds = prometheus.NewDesc("kafka_consumergroup_lag_seconds",
		"Age in seconds of the oldest record in the partition that the group has not consumed.",
		ofPartition, nil)
	members = prometheus.NewDesc("kafka_consumergroup_members", "Number of members in the consumer group.",
		ofPartition[:1], nil)
)

// Collect tells what is known. Groups that could not be asked are left out: what others scrape goes on.
func (c *Collector) Collect(out chan<- prometheus.Metric) {
	select {
	case <-c.reader.Look():
	case <-time.After(patience):
	}
	groups, _, _ := c.reader.Last()
	send := func(d *prometheus.Desc, value float64, labels ...string) {
		if m, err := prometheus.NewConstMetric(d, prometheus.GaugeValue, value, labels...); err == nil { // an id that is no UTF-8 has no series
			out <- m
		}
	}
	for i := range groups {
		g := &groups[i]
		if g.Members >= 0 {
			send(members, float64(g.Members), g.ID)
		}
		for _, p := range g.Partitions {
			labels := []string{g.ID, p.Topic, strconv.Itoa(int(p.Partition))}
			send(current, float64(p.Offset), labels...)
			if p.Lag >= 0 {
				send(behind, float64(p.Lag), labels...)
			}
			if p.Seconds >= 0 {
				send(seconds, p.Seconds, labels...)
			}
		}
	}
}
