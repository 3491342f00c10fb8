package host

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/internal/base/label"
	"odradek/internal/services/iceberg/manage"
)

// collector exports the metrics of the tables. Only a table's writer reports it, except for the held bytes.
type collector struct {
	*service
	age, lag, rows, bad, failing, held *prometheus.Desc
}

func newCollector(s *service) *collector {
	return &collector{s,
		prometheus.NewDesc("odradek_iceberg_age_seconds",
			"Seconds since the time through which an Iceberg table is complete, or else since its writer started.",
			[]string{"topic"}, nil),
		prometheus.NewDesc("odradek_iceberg_lag_offsets",
			"Offsets of a topic that its Iceberg table lacked at the writer's last turn.", []string{"topic"}, nil),
		prometheus.NewDesc("odradek_iceberg_rows_total",
			"Rows that all brokers have added to an Iceberg table since its creation.", []string{"topic"}, nil),
		prometheus.NewDesc("odradek_iceberg_bad_records_total",
			"Rows with an error that all brokers have added to an Iceberg table since its creation.",
			[]string{"topic"}, nil),
		prometheus.NewDesc("odradek_iceberg_failing",
			"1 if an Iceberg table is failing or stopped, otherwise 0.", []string{"topic"}, nil),
		prometheus.NewDesc("odradek_iceberg_held_bytes",
			"Bytes on this broker that are due for retention or compaction, but are kept for an Iceberg table.",
			[]string{"topic"}, nil)}
}

// Describe implements prometheus.Collector.
func (c *collector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.age, c.lag, c.rows, c.bad, c.failing, c.held} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (c *collector) Collect(out chan<- prometheus.Metric) {
	c.mu.Lock()
	workers := c.sortedWorkers()
	c.mu.Unlock()
	if len(workers) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	look, err := c.broker.Inspect(ctx)
	held := map[string]int64{}
	for i := range look.Partitions {
		held[look.Partitions[i].Topic] += look.Partitions[i].HeldBytes
	}
	for _, w := range workers {
		if err == nil {
			out <- label.Sample(c.held, prometheus.GaugeValue, float64(held[w.topic]), w.topic)
		}
		if w.writes() {
			c.collectWriter(out, w)
		}
	}
}

func (c *collector) collectWriter(out chan<- prometheus.Metric, w *worker) {
	c.mu.Lock()
	status := w.status
	c.mu.Unlock()
	age, failing := time.Since(w.started), 0.0
	if status.CompleteThrough != nil {
		age = time.Duration(w.nowMs()-*status.CompleteThrough) * time.Millisecond
	}
	if status.State != manage.Running {
		failing = 1
	}
	out <- label.Sample(c.age, prometheus.GaugeValue, max(age.Seconds(), 0), w.topic)
	out <- label.Sample(c.lag, prometheus.GaugeValue, float64(status.Lag()), w.topic)
	out <- label.Sample(c.failing, prometheus.GaugeValue, failing, w.topic)
	if status.CompleteThrough != nil || status.Rows > 0 { // a zero before the table is loaded would look like a reset
		out <- label.Sample(c.rows, prometheus.CounterValue, float64(status.Rows), w.topic)
		out <- label.Sample(c.bad, prometheus.CounterValue, float64(status.BadRecords), w.topic)
	}
}
