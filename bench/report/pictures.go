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
		for _, text := range []*string{&c.Title, &c.XLabel, &c.Caption, &c.Further} {
			*text = r.forRecords(*text)
		}
		trimCategories(c)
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
		who = strings.TrimSpace("Odradek "+r.Machine.Revision) + set
	}
	var last time.Time
	for _, s := range r.Cells {
		for i := range s.runs {
			if begun := s.runs[i].Begun; begun.After(last) {
				last = begun
			}
		}
	}
	return r.Machine.Source(who, last)
}

func (r *Results) charts() []*chart.Chart {
	return []*chart.Chart{
		r.byBatch("throughput-batch", "Throughput by batch size", "throughput, MB/s of payload", "throughput", true,
			"Prepared batches are sent as fast as the broker acknowledges them (acks=all, 4 connections × 5 "+
				"in-flight requests, 4 partitions). MB counts keys and values before compression.",
			"Each batch costs the broker a request, a write, part of an fsync and a response, regardless of its "+
				"size. This fixed cost limits small batches, and the cost per byte limits large ones."),
		r.gain(), r.latencyCodec(), r.latencyCodecBatch(), r.latencyBatch(), r.latencyRate(),
		r.linger("ack_p50", "p50", "Latency by throughput and linger (p50)"),
		r.linger("ack_p99", "p99", "Latency by throughput and linger (p99)"),
		r.byBatch("wire-batch", "Bytes on the wire by batch size", "request bytes per record", "wire_per_record", true,
			"The size of the Produce requests divided by the number of records. Each record has 100 bytes of payload.",
			"Larger batches spread the request and batch headers over more records, and give the codec more "+
				"repetition to compress."),
		r.byBatch("disk-batch", "Bytes on disk by batch size", "log bytes per record", "disk_per_record", true,
			"The size of the topic's log files divided by the number of records.",
			"The broker stores batches as it receives them, so compression saves as much on disk as on the wire."),
		r.byBatch("ratio-batch", "Compression ratio by batch size", "payload bytes per byte on the wire", "ratio",
			true, "The size of the keys and values divided by the size of the Produce requests.",
			"Each batch is compressed separately. Where a line flattens, larger batches save no more bytes."),
		r.ratios(), r.calls(),
		r.byBatch("cpu-batch", "Broker CPU by batch size", "broker CPU-seconds per GB of payload", "cpu_per_gb", true,
			"User and system CPU time of the broker process, divided by the size of the acknowledged keys and values.",
			"The client compresses the batches. The broker only decompresses each batch to validate its records."),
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

// byBatch shows a metric against batch size for each codec, in broker mode without a schedule.
func (r *Results) byBatch(name, title, label, metric string, logY bool, caption, further string) *chart.Chart {
	c := &chart.Chart{Name: name, Title: title, XLabel: "batch size before compression, bytes", YLabel: label, LogY: logY, Categories: batchNames(), Caption: caption, Further: further}
	for _, codec := range cell.Codecs() {
		c.Series = append(c.Series, r.collect(codec, metric, func(s *Summary) (float64, bool) {
			x, known := batchIndex(s.Cell.Batch)
			return x, known && s.Cell.Codec == codec && like(s.Cell, func(d, c *cell.Cell) { d.Batch, d.Codec = c.Batch, c.Codec })
		}))
	}
	return c
}

// gain shows how many times the throughput without a codec each of them has: over three decades of batch sizes their own curves are one.
func (r *Results) gain() *chart.Chart {
	c := r.byBatch("throughput-codec", "Throughput relative to no compression",
		"throughput ÷ throughput without compression", "throughput", true,
		"Each point is the throughput with a codec divided by the throughput without compression at the same batch "+
			"size. The error bars combine both confidence intervals.",
		"A ratio above 1 means that compression raises throughput: the broker saves more time by writing fewer bytes "+
			"than it spends on decompression and validation.")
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
	c := &chart.Chart{Name: "calls-batch", Title: "Fsyncs and system calls by batch size", XLabel: "batch size, bytes",
		YLabel: "broker calls per record", LogY: true, Categories: batchNames(),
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
