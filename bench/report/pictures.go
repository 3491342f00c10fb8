package report

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"odradek/bench/cell"
	"odradek/bench/chart"
	"odradek/bench/measure"
	"odradek/bench/payload"
)

// Pictures draws every chart that has at least two points and returns them.
func (r *Results) Pictures(dir string) ([]*chart.Chart, error) {
	var drawn []*chart.Chart
	for _, c := range r.charts() {
		if c.Count() < 2 {
			continue
		}
		c.Source = r.source()
		for _, text := range []*string{&c.Title, &c.XLabel, &c.YLabel, &c.Caption, &c.Further} {
			*text = r.forRecords(*text)
		}
		trimCategories(c)
		if c.Unconnected && len(c.Categories) == 1 { // there is nothing to compare
			continue
		}
		if err := c.Draw(filepath.Join(dir, c.Name)); err != nil {
			return nil, err
		}
		drawn = append(drawn, c)
	}
	return drawn, nil
}

// forRecords adapts a text about the generated records to the size and rate of the records from a file.
func (r *Results) forRecords(text string) string {
	if r.Plan.Records.Records == 0 {
		return text
	}
	size := r.Plan.Records.MeanSize()
	return strings.NewReplacer("100-byte", fmt.Sprint(size, "-byte"), "100 bytes", fmt.Sprint("about ", size, " bytes"),
		"25 000", strings.ReplaceAll(Digits(cell.CodecRate(size)), "\u202f", " ")).Replace(text)
}

// trimCategories removes the categories without points from both ends of the x axis.
func trimCategories(c *chart.Chart) {
	if c.Categories == nil {
		return
	}
	first, last := len(c.Categories), 0
	for _, s := range c.Series {
		for _, p := range s.Points {
			first, last = min(first, int(p.X)), max(last, int(p.X))
		}
	}
	c.Categories = c.Categories[first : last+1]
	for _, s := range c.Series {
		for i := range s.Points {
			s.Points[i].X -= float64(first)
		}
	}
}

// source is the line below each picture.
func (r *Results) source() string {
	who := r.Target
	if set, ours := strings.CutPrefix(r.Target, "odradek, embedded node"); ours { // of another broker nobody has told the release
		who = strings.TrimSpace("Odradek "+r.Machine.Version()) + set
	}
	var last time.Time
	for _, s := range r.Cells {
		for i := range s.runs {
			if begun := s.runs[i].Begun; begun.After(last) {
				last = begun
			}
		}
	}
	source := r.Machine.Source(who, last)
	if r.BusyCPU > busyShare || r.stolenPercent() > 100*stolenShare { // a plot is often shared without its page
		source += " · measured on a busy machine"
	}
	return source
}

// charts returns all plots in the order of the page: the main results first, and those of the broker alone last.
func (r *Results) charts() []*chart.Chart {
	return slices.Concat([]*chart.Chart{r.tradeOff(), r.throughput()}, r.cpuCharts(), r.byteCharts(), []*chart.Chart{
		r.ratios(), r.latencyCodecBatch(), r.latencyCodec(), r.latencyBatch(),
		r.linger("ack_p50", "p50", "Median latency by throughput and linger time"),
		r.linger("ack_p99", "p99", "p99 latency by throughput and linger time"),
		r.brokerThroughput(), r.gain(), r.latencyRate(), r.calls(),
	})
}

func (r *Results) throughput() *chart.Chart {
	return r.byBatch(cell.Client, "throughput", chart.Chart{Name: "client-throughput-batch",
		Title: "Throughput by batch size, including the producer's work", YLabel: "MB/s before compression",
		Caption: "One producer thread builds, compresses and sends batches as fast as the broker acknowledges them " +
			"(acks=all, 4 connections × 5 in-flight requests, 4 partitions).",
		Further: "Each batch costs a request, a write, part of an fsync and a response, regardless of its size. This " +
			"fixed cost limits small batches. The producer's CPU time or the disk limits large ones."})
}

func (r *Results) brokerThroughput() *chart.Chart {
	return r.byBatch(cell.Broker, "throughput", chart.Chart{Name: "throughput-batch",
		Title: "Broker only: throughput without the producer's compression time", YLabel: "MB/s before compression",
		Caption: "The batches are built and compressed in advance, and sent as fast as the broker acknowledges them.",
		Further: "This is the capacity of the broker, which many producers on other machines can use together. " +
			"Do not choose a codec by this plot, because it omits the cost of compression."})
}

// cpuCharts returns the CPU time of the producer, the broker and the consumer, on one scale.
func (r *Results) cpuCharts() []*chart.Chart {
	const label = "CPU seconds per GB before compression"
	charts := []*chart.Chart{
		r.byBatch(cell.Client, "producer_cpu_per_gb", chart.Chart{Name: "producer-cpu-batch",
			Title: "Producer CPU time by batch size", YLabel: label, LogY: true,
			Caption: "The user and system CPU time to build, compress and send batches at the maximum rate.",
			Further: "The three plots of CPU time have the same scale."}),
		r.costByBatch("cpu_per_gb", chart.Chart{Name: "cpu-batch",
			Title: "Broker CPU time by batch size", YLabel: label, LogY: true,
			Caption: "The user and system CPU time to receive, validate and store batches. It excludes fetches.",
			Further: "The broker decompresses each batch to validate its records, but does not compress it again. " +
				"A slow producer also raises this cost, because each fsync then covers fewer batches."}),
		r.byBatch(cell.Client, "consumer_cpu_per_gb", chart.Chart{Name: "consumer-cpu-batch",
			Title: "Consumer CPU time by batch size", YLabel: label, LogY: true,
			Caption: "The user and system CPU time to fetch, verify, decompress and decode the records, after the " +
				"producer has finished.",
			Further: "Every consumer group that reads the topic pays this cost."}),
	}
	chart.ShareYAxis(charts...)
	return charts
}

func (r *Results) byteCharts() []*chart.Chart {
	return []*chart.Chart{
		r.costByBatch("wire_per_record", chart.Chart{Name: "wire-batch", Title: "Bytes on the wire by batch size",
			YLabel:  "request bytes per 100-byte record",
			Caption: "The size of the Produce requests divided by the number of records, with full batches.",
			Further: "Larger batches spread the request and batch headers over more records, and give the codec more " +
				"repetition to compress."}),
		r.costByBatch("disk_per_record", chart.Chart{Name: "disk-batch", Title: "Bytes on disk by batch size",
			YLabel:  "log bytes per 100-byte record",
			Caption: "The size of the topic's log files divided by the number of records.",
			Further: "The broker stores batches as it receives them, so compression saves as much on disk as on the " +
				"wire."}),
		r.costByBatch("ratio", chart.Chart{Name: "ratio-batch", Title: "Compression ratio by batch size",
			YLabel:  "payload bytes per byte on the wire",
			Caption: "The size of the keys and values divided by the size of the Produce requests.",
			Further: "Each batch is compressed separately. Where a line flattens, larger batches save no more bytes."}),
	}
}

// like reports whether a cell is the default one but for what change sets the same in both.
func like(c cell.Cell, change func(c, from *cell.Cell)) bool {
	d := cell.Default()
	if c.Payload == payload.File {
		d.Payload, d.Record = c.Payload, c.Record
	}
	change(&d, &c)
	return c == d
}

// collect gathers a series: the cells that match, in the order of x.
func (r *Results) collect(name, metric string, match func(*Summary) (x float64, ok bool)) chart.Series {
	s := chart.Series{Name: name}
	for _, sum := range r.Cells {
		if x, ok := match(sum); ok {
			if y, known := sum.Get(metric); known && y.Median > 0 {
				s.Points = append(s.Points, chart.Point{X: x, Y: y, Behind: sum.Behind()})
			}
		}
	}
	slices.SortFunc(s.Points, func(a, b chart.Point) int { return cmp.Compare(a.X, b.X) })
	return s
}

func batchNames() (names []string) {
	for _, b := range cell.Batches() {
		if b == 0 {
			names = append(names, "1 record")
		} else {
			names = append(names, cell.BatchName(b))
		}
	}
	return names
}

func batchIndex(batch int) (float64, bool) {
	i := slices.Index(cell.Batches(), batch)
	return float64(i), i >= 0
}

// byBatch completes a chart with a metric by batch size for each codec, at the maximum rate.
func (r *Results) byBatch(mode cell.Mode, metric string, c chart.Chart) *chart.Chart {
	c.XLabel, c.Categories = "batch size before compression, bytes", batchNames()
	for _, codec := range cell.Codecs() {
		c.Series = append(c.Series, r.collect(codec, metric, func(s *Summary) (float64, bool) {
			x, known := batchIndex(s.Cell.Batch)
			return x, known && s.Cell.Codec == codec && isAtMax(s.Cell, mode)
		}))
	}
	return &c
}

// costByBatch is byBatch for a metric that does not depend on when the batches are built. It shows the same cells as
// the table of settings, or those with prebuilt batches if the sweep has no others.
func (r *Results) costByBatch(metric string, c chart.Chart) *chart.Chart {
	withProducer, brokerOnly := r.byBatch(cell.Client, metric, c), r.byBatch(cell.Broker, metric, c)
	if withProducer.Count() < 2 {
		return brokerOnly
	}
	return withProducer
}

// gain plots the broker's throughput with each codec, relative to its throughput without compression.
func (r *Results) gain() *chart.Chart {
	c := r.byBatch(cell.Broker, "throughput", chart.Chart{Name: "throughput-codec",
		Title:  "Broker only: throughput relative to no compression",
		YLabel: "factor, without the producer's compression time", LogY: true,
		Caption: "Each point is the broker's throughput with a codec divided by its throughput without compression " +
			"at the same batch size. The error bars combine both confidence intervals.",
		Further: "Above 1, the broker saves more time by writing fewer bytes than it spends on decompression."})
	without := map[float64]measure.Interval{}
	for _, p := range c.Series[0].Points {
		without[p.X] = p.Y
	}
	codecs := 0
	for i := range c.Series {
		points := c.Series[i].Points[:0]
		for _, p := range c.Series[i].Points {
			none, ok := without[p.X]
			switch {
			case !ok:
				continue
			case i == 0: // the line that the others are held against
				p.Y.Median, p.Y.Low, p.Y.High = 1, 1, 1
			default:
				p.Y.Median, p.Y.Low, p.Y.High = p.Y.Median/none.Median, p.Y.Low/none.High, p.Y.High/none.Low
				codecs++
			}
			points = append(points, p)
		}
		c.Series[i].Points = points
	}
	if codecs == 0 {
		c.Series = nil
	}
	return c
}

// ratios shows compression by payload set.
func (r *Results) ratios() *chart.Chart {
	sets := payload.Names()
	c := &chart.Chart{Name: "ratio-payload", Title: "Compression ratio by payload type", XLabel: "payload set " +
		"(100-byte records, 64K batches)", YLabel: "payload bytes per byte on the wire", LogY: true,
		Categories: sets, Unconnected: true,
		Caption: "The compression ratio is the size of the keys and values divided by the size of the Produce " +
			"requests. A ratio below 1 means that protocol overhead exceeds the savings from compression.",
		Further: "The compression ratio depends mostly on the data. Zeros and random bytes give the upper and lower " +
			"bounds for real records."}
	for _, codec := range cell.Codecs() {
		c.Series = append(c.Series, r.collect(codec, "ratio", func(s *Summary) (float64, bool) {
			return float64(slices.Index(sets, s.Cell.Payload)), s.Cell.Codec == codec &&
				s.Cell.Payload != payload.File &&
				like(s.Cell, func(d, c *cell.Cell) { d.Batch, d.Codec, d.Payload = 64<<10, c.Codec, c.Payload })
		}))
	}
	return c
}

func (r *Results) calls() *chart.Chart {
	c := &chart.Chart{Name: "calls-batch", Title: "Broker only: fsyncs and system calls by batch size",
		XLabel: "batch size, bytes", YLabel: "broker calls per record", LogY: true, Categories: batchNames(),
		Caption: "The counts are for the broker process, with no compression and acks=all. The kernel counts the " +
			"reads and writes of files and sockets, excluding sendmsg. The broker counts its own fsyncs.",
		Further: "With group commit, one fsync covers all earlier writes, so there are fewer fsyncs than requests."}
	for _, l := range []line{{"read + write", "calls_per_record"}, {"fsyncs", "fsyncs_per_record"}} {
		c.Series = append(c.Series, r.collect(l.name, l.metric, func(s *Summary) (float64, bool) {
			x, known := batchIndex(s.Cell.Batch)
			return x, known && like(s.Cell, func(d, c *cell.Cell) { d.Batch = c.Batch })
		}))
	}
	return c
}
