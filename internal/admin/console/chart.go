package console

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The size of a chart's SVG coordinate system. CSS stretches it to the available width.
const chartWidth, chartHeight = 600, 100

// samplingGap is the time between two samples beyond which a chart does not connect them.
const samplingGap = 3 * sampleEvery

// chart is a line chart that is ready for its template.
type chart struct {
	Title, Unit, Scope string
	Empty              string // replaces the lines if there are no values
	Lines              []chartLine
	Top, Middle        string // the labels of the y axis; empty if there are no values
	From, To           string // the labels of the x axis
	Columns            []chartColumn
	Notes              []string // what the chart lacks
}

type chartLine struct {
	Name, Latest string
	Path, Area   string // SVG path data
	read         func(*activity) reading
}

// chartColumn is the period that ends with one sample.
type chartColumn struct {
	X, Width int
	Lacking  bool
	Text     string // the tooltip
}

// plot draws samples, which must be in order. The time axis grows by whole minutes to fit them.
func (c *chart) plot(samples []activity, now time.Time) {
	span, peak := time.Minute, -1.0
	for i := range samples {
		span = max(span, min(now.Sub(samples[i].at).Truncate(time.Minute)+time.Minute, ratesWindow))
		for _, l := range c.Lines {
			if r := l.read(&samples[i]); r.known() {
				peak = max(peak, r.value)
			}
		}
	}
	top := axisTop(peak)
	if peak >= 0 {
		c.Top, c.Middle = axisLabel(top), axisLabel(top/2)
	}
	c.From, c.To = fmt.Sprintf("%.0f min ago", span.Minutes()), "now"
	x := func(at time.Time) int { return int(chartWidth * (1 - now.Sub(at).Seconds()/span.Seconds())) }
	for i := range c.Lines {
		l := &c.Lines[i]
		l.trace(samples, x, top)
		l.Latest = "–"
		if n := len(samples); n > 0 && now.Sub(samples[n-1].at) <= samplingGap {
			l.Latest = l.read(&samples[n-1]).String()
		}
	}
	c.annotate(samples, x)
	if n := len(samples); n > 0 && now.Sub(samples[n-1].at) > samplingGap {
		c.note(pausedNote)
	}
}

// trace builds the paths of a line. It never draws across a missing value.
func (l *chartLine) trace(samples []activity, x func(time.Time) int, top float64) {
	var run []string
	var first int
	for i := range samples {
		r := l.read(&samples[i])
		if !r.known() {
			continue
		}
		if run == nil {
			first = x(samples[i].at)
		}
		run = append(run, fmt.Sprintf("%d,%.1f", x(samples[i].at), chartHeight*(1-r.value/top)))
		if i+1 == len(samples) || !l.read(&samples[i+1]).known() || samples[i+1].at.Sub(samples[i].at) > samplingGap {
			path := "M" + strings.Join(run, " ")
			l.Path += path + "h0" // h0 makes a single point visible
			l.Area += fmt.Sprintf("%sV%dH%dz", path, chartHeight, first)
			run = nil
		}
	}
}

const pausedNote = "Gap: sampling was paused."

// annotate adds the tooltips, and marks and explains the periods with missing data.
func (c *chart) annotate(samples []activity, x func(time.Time) int) {
	for i := range samples {
		a := &samples[i]
		from := a.at.Add(-sampleEvery)
		if i > 0 && a.at.Sub(samples[i-1].at) > samplingGap {
			c.note(pausedNote)
		} else if i > 0 {
			from = samples[i-1].at
		}
		column := chartColumn{X: max(x(from), 0), Text: formatTimeOfDay(a.at)}
		column.Width = x(a.at) - column.X
		for _, l := range c.Lines {
			r := l.read(a)
			column.Text += fmt.Sprintf("\n%s: %v", l.Name, r)
			switch r.quality {
			case unmeasured:
				c.note("Shaded: no data for " + l.Name + ".")
			case incomplete:
				c.note("Shaded: some brokers or partitions are missing, so the values may be too low.")
			default:
				continue
			}
			column.Lacking = true
		}
		c.Columns = append(c.Columns, column)
	}
}

func (c *chart) note(text string) {
	if !slices.Contains(c.Notes, text) {
		c.Notes = append(c.Notes, text)
	}
}

func (r reading) String() string {
	text := formatNumber(int64(r.value + 0.5))
	if r.value < 10 {
		text = strconv.FormatFloat(r.value, 'g', 2, 64)
	}
	return [...]string{unmeasured: "–", noValue: "–", incomplete: "≥ " + text, complete: text}[r.quality]
}

// axisTop returns a round number that is at least peak, and whose half is also round.
func axisTop(peak float64) float64 {
	if peak <= 0 {
		return 2
	}
	step := 2 * math.Pow(10, math.Floor(math.Log10(peak)))
	return math.Ceil(peak/step) * step
}

func axisLabel(v float64) string {
	suffixes := []string{"", "k", "M", "G", "T"}
	for v >= 1000 && len(suffixes) > 1 {
		v, suffixes = v/1000, suffixes[1:]
	}
	return strconv.FormatFloat(v, 'g', 3, 64) + suffixes[0]
}
