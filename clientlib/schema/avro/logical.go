package avro

import (
	"math"
	"math/big"
	"slices"
	"strings"

	codec "github.com/twmb/avro"

	"odradek/clientlib/schema/internal/jsontree"
)

// maxPrecision keeps decimal arithmetic cheap. Larger decimals are treated as bytes.
const maxPrecision = 1000

var timestamps = strings.Fields(`timestamp-millis timestamp-micros timestamp-nanos
	local-timestamp-millis local-timestamp-micros local-timestamp-nanos`)

// logicalType is a logical type that changes how a value is written in JSON.
type logicalType struct {
	name             string
	precision, scale int
}

func (l logicalType) decimal() bool { return l.name == "decimal" }

// logicalTypeOf ignores invalid logical types, as the specification requires.
func logicalTypeOf(n *node, v *jsontree.Value) logicalType {
	switch text := v.GetString("logicalType"); {
	case n.kind == kindInt && text == "date", n.kind == kindLong && slices.Contains(timestamps, text):
		return logicalType{name: text}
	case text == "decimal" && (n.kind == kindBytes || n.kind == kindFixed):
		precision, _ := integer(v.Get("precision"), 32)
		scale, _ := integer(v.Get("scale"), 32)
		fits := n.kind == kindBytes || float64(precision) <= math.Log10(2)*(8*float64(n.size)-1) && n.size <= 512
		if fits && precision > 0 && precision <= maxPrecision && scale >= 0 && scale <= precision {
			return logicalType{text, int(precision), int(scale)}
		}
	}
	return logicalType{}
}

// formatDecimal returns a decimal as a JSON number, or "" if the value is not a decimal of a plausible size.
func (l logicalType) formatDecimal(data []byte) string {
	if !l.decimal() || len(data) == 0 || len(data) > 512 {
		return ""
	}
	return codec.RatFromBytes(data, l.scale).FloatString(l.scale)
}

// parseDecimal converts a JSON number, if it fits the precision and scale exactly.
func (l logicalType) parseDecimal(literal string) (*big.Rat, bool) {
	_, exponent, _ := strings.Cut(strings.ToLower(literal), "e")
	if len(exponent) > 4 || len(literal) > 2*maxPrecision {
		return nil, false
	}
	number, ok := new(big.Rat).SetString(literal)
	if !ok {
		return nil, false
	}
	scale, _ := number.FloatPrec()
	digits := strings.TrimLeft(strings.Replace(number.FloatString(l.scale), ".", "", 1), "-0")
	return number, scale <= l.scale && len(digits) <= l.precision
}
