package report

import (
	"fmt"
	"html/template"
	"maps"
	"math"
	"slices"

	"odradek/bench/cell"
)

// heatmap is a table of batch sizes by codec, in which higher values have a darker background.
type heatmap struct {
	Title   string
	Columns []string
	Rows    []heatRow
}

type heatRow struct {
	Name  string
	Cells []heatCell
}

type heatCell struct {
	Text   string
	Style  template.CSS
	Behind bool
}

// heatmaps returns the tables that compare throughput and latency across codecs and batch sizes.
func (r *Results) heatmaps() (out []heatmap) {
	for _, h := range []struct {
		title, metric string
		batches       []int
		is            func(cell.Cell) bool
	}{
		{"Payload throughput in MB/s (darker: higher)", "throughput", cell.Batches(), func(c cell.Cell) bool {
			return like(c, func(d, c *cell.Cell) { d.Batch, d.Codec = c.Batch, c.Codec })
		}},
		{"p99 produce latency in ms at 25 000 records/s (darker: slower)", "ack_p99", cell.CodecBatches(),
			cell.Cell.Compressed},
	} {
		if table := r.heatmap(r.forRecords(h.title), h.metric, h.batches, h.is); table != nil {
			out = append(out, *table)
		}
	}
	return out
}

// heatmap builds one table. It returns nil if fewer than two of its entries were measured.
func (r *Results) heatmap(title, metric string, batches []int, matches func(cell.Cell) bool) *heatmap {
	cells := map[[2]string]heatCell{}
	values := map[[2]string]float64{}
	for _, s := range r.Cells {
		key := [2]string{cell.BatchName(s.Cell.Batch), s.Cell.Codec}
		switch i, ok := s.Get(metric); {
		case !ok || i.Median <= 0 || !matches(s.Cell):
		case s.Behind():
			cells[key] = heatCell{Text: "did not keep up", Behind: true}
		default:
			values[key] = i.Median
		}
	}
	if len(values) < 2 {
		return nil
	}
	sorted := slices.Sorted(maps.Values(values))
	lowest, highest := sorted[0], sorted[len(sorted)-1]
	for key, v := range values { // any order: the loop only fills a map
		share := 0.0 // position between the minimum and the maximum, on a logarithmic scale
		if highest > lowest {
			share = math.Log(v/lowest) / math.Log(highest/lowest)
		}
		// The shade ranges from almost white to a blue on which black text is still readable.
		cells[key] = heatCell{Text: Digits(v),
			Style: template.CSS(fmt.Sprintf("background: hsl(210 70%% %.0f%%)", 97-35*share))}
	}
	out := &heatmap{Title: title, Columns: cell.Codecs()}
	for _, batch := range batches {
		row := heatRow{Name: cell.BatchName(batch)}
		known := false
		for _, codec := range out.Columns {
			c, ok := cells[[2]string{row.Name, codec}]
			if !ok {
				c.Text = "–"
			}
			known = known || ok
			row.Cells = append(row.Cells, c)
		}
		if known {
			out.Rows = append(out.Rows, row)
		}
	}
	return out
}
