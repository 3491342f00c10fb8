package chart

import (
	"image/color"
	"math"

	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// palette holds colors that most color-blind readers can distinguish (based on Okabe and Ito). All are dark enough on
// white that no series looks fainter than another. Each series also has its own shape, for monochrome printing.
var palette = []color.RGBA{{0, 0, 0, 255}, {213, 94, 0, 255}, {0, 114, 178, 255}, {0, 134, 98, 255}, {175, 70, 135, 255}, {115, 95, 0, 255}}

// shapes are all filled, because a hollow marker means that the broker did not keep up.
var shapes = []draw.GlyphDrawer{draw.CircleGlyph{}, draw.BoxGlyph{}, draw.PyramidGlyph{}, polygon{4, 0},
	polygon{3, math.Pi}, polygon{5, 0}}

func seriesColor(series int) color.RGBA { return palette[series%len(palette)] }

func glyph(series int) draw.GlyphStyle {
	return draw.GlyphStyle{Color: seriesColor(series), Shape: shapes[series%len(shapes)], Radius: vg.Points(3.5)}
}

// polygon is a filled regular polygon with n corners, rotated by turn radians.
type polygon struct {
	n    int
	turn float64
}

// DrawGlyph implements draw.GlyphDrawer.
func (s polygon) DrawGlyph(c *draw.Canvas, style draw.GlyphStyle, at vg.Point) {
	c.SetColor(style.Color)
	var p vg.Path
	for i := range s.n {
		sin, cos := math.Sincos(s.turn + 2*math.Pi*float64(i)/float64(s.n))
		corner := vg.Point{X: at.X + style.Radius*1.3*vg.Length(sin), Y: at.Y + style.Radius*1.3*vg.Length(cos)}
		if i == 0 {
			p.Move(corner)
		} else {
			p.Line(corner)
		}
	}
	p.Close()
	c.Fill(p)
}
