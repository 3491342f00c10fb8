package verdict

import (
	"slices"
	"strings"
)

// overviewRows are the rows of the report's first table, apart from the worst case.
var overviewRows = []headline{
	{"Java producer", "client/java", "records_rate"},
	{"librdkafka producer", "client/librdkafka", "records_rate"},
	{"librdkafka producer with TLS", "client/librdkafka-tls", "records_rate"},
	{"franz-go producer", "client/franz-go", "records_rate"},
	{"Java consumer, from the page cache", "catchup/java-cache", "read"},
	{"Java consumer, from the disk", "catchup/java-disk", "read"},
	{"librdkafka consumer, from the page cache", "catchup/librdkafka-cache", "read"},
	{"librdkafka consumer, from the disk", "catchup/librdkafka-disk", "read"},
	{"Java producer at 48 000 records/s, median latency", "client/java-48K", "ack_p50"},
	{"Java producer at 48 000 records/s, p99 latency", "client/java-48K", "ack_p99"},
	{"Synchronous producer on three brokers, median latency", "three/synchronous", "ack_p50"},
}

// overview writes the first table. Its last row is the lowest ratio of the whole report at default settings, unless the
// table already has that.
func (c *Comparison) overview(b *strings.Builder) {
	var lines string
	for _, h := range overviewRows {
		if r, ran := c.headlineRow(h, defaults); ran {
			lines += r.headlineLine(h.label + " " + unit(r.Unit))
		}
	}
	if worst := c.worstAtDefaults(); worst != nil && !worst.isIn(overviewRows) {
		label := strings.TrimSuffix(worst.label(), ", "+fsyncLabel(worst))
		lines += worst.headlineLine("Worst case (" + c.sectionTitle(worst) + "): " + label + " " + unit(worst.Unit))
	}
	if lines != "" {
		b.WriteString("\n| Load | Odradek | Kafka | Ratio |\n|---|--:|--:|--:|\n" + lines)
	}
}

func (c *Comparison) worstAtDefaults() (worst *Row) {
	for i := range c.Rows {
		r := &c.Rows[i]
		if r.pairingRank() == defaults && r.hasRatio() && (worst == nil || r.Ratio.Median < worst.Ratio.Median) {
			worst = r
		}
	}
	return worst
}

func (r *Row) isIn(table []headline) bool {
	return slices.ContainsFunc(table, func(h headline) bool { return h.cell == r.Cell && h.metric == r.Metric })
}

// sectionTitle returns the title of the section that has a row.
func (c *Comparison) sectionTitle(r *Row) string {
	isSame := func(other Row) bool { return other.Cell == r.Cell && other.Metric == r.Metric }
	for _, s := range c.sections() {
		if slices.ContainsFunc(s.rows, isSame) {
			return s.title
		}
	}
	return r.Cell
}
