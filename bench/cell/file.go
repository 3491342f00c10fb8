package cell

import (
	"math"
	"slices"

	"odradek/bench/payload"
)

// ForFile adapts cells to a file of records with the given mean size. It omits the cells that vary the records.
func ForFile(cells []Cell, meanSize int) []Cell {
	d := Default()
	cells = slices.DeleteFunc(slices.Clone(cells), func(c Cell) bool {
		return c.Payload != d.Payload || c.Record != d.Record || c.Keys
	})
	for i := range cells {
		cells[i] = cells[i].forFile(meanSize)
	}
	return cells
}

// forFile lowers the rate for records that are larger than the default, so that the cell offers the same bytes per
// second. Otherwise, large records would overload the broker at every rate.
func (c Cell) forFile(meanSize int) Cell {
	if c.Open() && meanSize > c.Record {
		rate := c.Rate * float64(c.Record) / float64(meanSize)
		step := max(math.Pow10(int(math.Log10(rate))-1), 1) // two significant digits
		c.Rate = math.Round(rate/step) * step
	}
	c.Payload, c.Record = payload.File, meanSize
	return c
}

// CodecRate returns the records per second at which a sweep compares the latency of codecs for a file of records.
func CodecRate(meanSize int) float64 { return compressed(0, "none").forFile(meanSize).Rate }
