package lag

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/clientlib"
	"odradek/node/metrics/label"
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
	membersDesc = prometheus.NewDesc("kafka_consumergroup_members", "Number of members in the consumer group.",
		partitionLabels[:1], nil)
)

// Collect exports the cached lag. It omits groups that could not be queried, so that they do not fail the scrape.
func (c *Collector) Collect(out chan<- prometheus.Metric) {
	select {
	case <-c.reader.Refresh():
	case <-time.After(scrapeTimeout):
	}
	groups, _, _ := c.reader.Last()
	for i := range groups {
		if groups[i].Type != clientlib.ShareGroupType { // they have their own metrics
			collectGroup(out, &groups[i])
		}
	}
}

func collectGroup(out chan<- prometheus.Metric, g *Group) {
	send := func(d *prometheus.Desc, value float64, labels ...string) {
		out <- label.Sample(d, prometheus.GaugeValue, value, labels...)
	}
	if g.Members >= 0 {
		send(membersDesc, float64(g.Members), g.ID)
	}
	offsets, lags := map[string]float64{}, map[string]float64{}
	for _, p := range g.Partitions {
		labels := []string{g.ID, p.Topic, strconv.Itoa(int(p.Partition))}
		send(offsetDesc, float64(p.Offset), labels...)
		offsets[p.Topic] += float64(p.Offset)
		if p.Lag >= 0 {
			send(lagDesc, float64(p.Lag), labels...)
			lags[p.Topic] += float64(p.Lag)
		}
		if p.Seconds >= 0 {
			send(lagSecondsDesc, p.Seconds, labels...)
		}
	}
	for topic, sum := range offsets {
		send(offsetSumDesc, sum, g.ID, topic)
	}
	for topic, sum := range lags { // a topic with no known lag has no series: 0 would scale consumers down
		send(lagSumDesc, sum, g.ID, topic)
	}
}
