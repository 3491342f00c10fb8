package chart

import (
	"math"
	"path/filepath"
	"strings"
	"testing"

	"gonum.org/v1/plot/vg"

	"odradek/bench/measure"
)

func at(x, y float64) Point { return Point{X: x, Y: measure.Interval{Median: y, Low: y, High: y}} }

// The image must be self-contained: it shows what was measured, the name of each series, and which points are off the
// scale.
func TestChart(t *testing.T) {
	c := &Chart{Title: "a title", XLabel: "x", YLabel: "y", LogX: true, LogY: true, Source: "a release · a machine · a date",
		Series: []Series{{"first", []Point{at(100, 3), {X: 1000, Behind: true}}}, {"second", []Point{{X: 1000, Behind: true}}}}}
	if c.Count() != 1 {
		t.Errorf("Count() = %d, want 1", c.Count())
	}
	text := drawn(t, c)
	for _, want := range []string{"a title", "a release · a machine · a date", "first", "second", "did not keep up"} {
		if strings.Count(text, ">"+want+"<") != 1 {
			t.Errorf("%q must occur exactly once in the image", want)
		}
	}
	c.Series = c.Series[:1]
	c.Series[0].Points = c.Series[0].Points[:1]
	if strings.Contains(drawn(t, c), "did not keep up") {
		t.Error("the image has an overload marker, but every series kept up")
	}
	if err := c.Draw(filepath.Join(t.TempDir(), "none", "picture")); err == nil {
		t.Error("Draw succeeded in a directory that does not exist")
	}
}

// TestAxisHasTwoTicks checks that an axis covers all points and has two labels, however close together the points are.
func TestAxisHasTwoTicks(t *testing.T) {
	for _, r := range [][2]float64{{24.9, 25.1}, {1, 1}, {20, 20.1}, {0.003, 0.004}, {9, 11}, {45, 220}} {
		low, high := widenToTwoTicks(r[0], r[1])
		numbers := 0
		for e := -4.0; e < 5; e++ {
			for _, m := range []float64{1, 2, 5} {
				if v := m * math.Pow(10, e); v >= low && v <= high {
					numbers++
				}
			}
		}
		if numbers < 2 || low > r[0] || high < r[1] || high/low > 12*r[1]/r[0] {
			t.Errorf("%v: %d ticks between %v and %v", r, numbers, low, high)
		}
	}
}

// Every color must have enough contrast with white to be readable as text, so that no series looks fainter than
// another.
func TestPalette(t *testing.T) {
	linear := func(c uint8) float64 { return math.Pow(float64(c)/255, 2.2) }
	for i, c := range palette {
		if contrast := 1.05 / (0.05 + 0.2126*linear(c.R) + 0.7152*linear(c.G) + 0.0722*linear(c.B)); contrast < 3.8 {
			t.Errorf("colour %d has a contrast of %.1f", i, contrast)
		}
	}
}

// TestLabelsDoNotOverlap checks that series labels do not overlap and keep the order of their lines' ends.
func TestLabelsDoNotOverlap(t *testing.T) {
	all := []label{{series: 0, y: 50}, {series: 1, y: 48}, {series: 2, y: 99}, {series: 3, y: 100}}
	spreadLabels(all, 0, 100)
	for i, series := range []int{1, 0, 2, 3} {
		if all[i].series != series || all[i].y > 100 || i > 0 && all[i].y-all[i-1].y < labelHeight {
			t.Errorf("%+v", all)
		}
	}
	if x, left := placeCaption([]vg.Length{90}, 0, 100); !left || x >= 90 {
		t.Errorf("with one marker, the text is at %v, left %t", x, left)
	}
	if x, left := placeCaption([]vg.Length{5, 95}, 0, 100); left || x <= 5 || x > 50 {
		t.Errorf("with two markers, the text is at %v, left %t", x, left)
	}
}
