package lag

import (
	"iter"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/clientlib"
	"odradek/internal/base/label"
)

// scrapeTimeout limits how long a scrape waits for a refresh. After that, it exports the previous data.
const scrapeTimeout = 3 * time.Second

// Collector exports consumer lag to Prometheus, with the metric names of kafka_exporter.
type Collector struct{ reader *Reader }

// NewCollector returns a collector for r. It sends no requests until the first scrape.
func NewCollector(r *Reader) *Collector { return &Collector{r} }

// Describe sends nothing, because the set of series depends on the groups.
func (c *Collector) Describe(chan<- *prometheus.Desc) {}

var (
	partitionLabels = []string{"consumergroup", "topic", "partition"}
	topicLabels     = []string{"consumergroup", "topic"}

	offsetDesc = prometheus.NewDesc("kafka_consumergroup_current_offset",
		"Offset that the consumer group has committed for the partition.", partitionLabels, nil)
	lagDesc = prometheus.NewDesc("kafka_consumergroup_lag", "Consumer lag of the group in the partition, in records.",
		partitionLabels, nil)
	lagSecondsDesc = prometheus.NewDesc("kafka_consumergroup_lag_seconds",
		"Age in seconds of the oldest record in the partition that the group has not consumed.",
		partitionLabels, nil)
	offsetSumDesc = prometheus.NewDesc("kafka_consumergroup_current_offset_sum",
		"Sum of the offsets that the consumer group has committed for the partitions of the topic.", topicLabels, nil)
	lagSumDesc = prometheus.NewDesc("kafka_consumergroup_lag_sum",
		"Consumer lag of the group in the topic, in records: the sum of kafka_consumergroup_lag.", topicLabels, nil)
	unknownLagDesc = prometheus.NewDesc("odradek_consumergroup_lag_unknown_partitions",
		"Number of partitions that kafka_consumergroup_lag_sum omits, for example because they are offline.",
		topicLabels, nil)
	membersDesc = prometheus.NewDesc("kafka_consumergroup_members", "Number of members in the consumer group.",
		partitionLabels[:1], nil)
)

// Collect exports the cached lag. It omits groups that could not be queried, so that they do not fail the scrape.
func (c *Collector) Collect(out chan<- prometheus.Metric) {
	for m := range c.Series() {
		out <- m
	}
}

// Series yields what Collect exports, one metric after the other, so that a caller can encode it in parts.
func (c *Collector) Series() iter.Seq[prometheus.Metric] {
	select {
	case <-c.reader.Refresh():
	case <-time.After(scrapeTimeout):
	}
	groups, _, _ := c.reader.Last()
	return seriesOf(groups)
}

func seriesOf(groups []Group) iter.Seq[prometheus.Metric] {
	metrics := []*prometheus.Desc{offsetDesc, offsetSumDesc, lagDesc, lagSecondsDesc, lagSumDesc, membersDesc,
		unknownLagDesc}
	return func(yield func(prometheus.Metric) bool) {
		for _, metric := range metrics {
			for i := range groups {
				for _, m := range groups[i].series(metric) {
					if !yield(m) {
						return
					}
				}
			}
		}
	}
}

// series returns the group's series of one metric.
func (g *Group) series(metric *prometheus.Desc) (out []prometheus.Metric) {
	if g.Type == clientlib.ShareGroupType { // they have their own metrics
		return nil
	}
	send := func(d *prometheus.Desc, value float64, labels ...string) {
		if d == metric {
			out = append(out, label.Sample(d, prometheus.GaugeValue, value, labels...))
		}
	}
	if g.Members >= 0 {
		send(membersDesc, float64(g.Members), g.ID)
	}
	offsets, lags, unknown := map[string]float64{}, map[string]float64{}, map[string]float64{}
	for _, p := range g.Partitions {
		labels := []string{g.ID, p.Topic, strconv.Itoa(int(p.Partition))}
		send(offsetDesc, float64(p.Offset), labels...)
		offsets[p.Topic] += float64(p.Offset)
		if p.Lag >= 0 {
			send(lagDesc, float64(p.Lag), labels...)
			lags[p.Topic] += float64(p.Lag)
		} else {
			unknown[p.Topic]++
		}
		if p.Seconds >= 0 {
			send(lagSecondsDesc, p.Seconds, labels...)
		}
	}
	for topic, sum := range offsets {
		send(offsetSumDesc, sum, g.ID, topic)
		send(unknownLagDesc, unknown[topic], g.ID, topic)
	}
	for topic, sum := range lags { // a topic with no known lag has no series: 0 would scale consumers down
		send(lagSumDesc, sum, g.ID, topic)
	}
	return out
}
