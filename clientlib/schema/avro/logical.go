package avro

import (
	"math"
	"strings"
	"time"

	"odradek/clientlib/schema/internal/jsontree"
)

// maxPrecision keeps decimal arithmetic cheap. Larger decimals are opaque.
const maxPrecision = 1000

// opaque stands for the logical types whose values have no JSON form other than their bytes.
const opaque = "opaque"

// timeUnits holds the unit of each logical type that counts time.
var timeUnits = map[string]time.Duration{
	"date": 24 * time.Hour, "time-millis": time.Millisecond, "time-micros": time.Microsecond,
	"timestamp-millis": time.Millisecond, "timestamp-micros": time.Microsecond, "timestamp-nanos": time.Nanosecond,
	"local-timestamp-millis": time.Millisecond, "local-timestamp-micros": time.Microsecond,
	"local-timestamp-nanos": time.Nanosecond,
}

// logicalType is a logical type that changes how a value is written in JSON, or which values are valid.
type logicalType struct {
	name             string
	precision, scale int
}

func (l logicalType) decimal() bool   { return l.name == "decimal" }
func (l logicalType) timeOfDay() bool { return strings.HasPrefix(l.name, "time-") }
func (l logicalType) calendar() bool  { return timeUnits[l.name] != 0 && !l.timeOfDay() }

// logicalTypeOf ignores invalid logical types, as the specification requires. An invalid decimal is opaque instead,
// because its author does not mean the characters of "12" either.
func logicalTypeOf(n *node, v *jsontree.Value) logicalType {
	text, hasBytes := v.GetString("logicalType"), n.kind == kindBytes || n.kind == kindFixed
	switch narrow := text == "date" || text == "time-millis"; {
	case timeUnits[text] != 0 && (n.kind == kindInt && narrow || n.kind == kindLong && !narrow),
		text == "uuid" && (n.kind == kindString || n.kind == kindFixed && n.size == 16):
		return logicalType{name: text}
	case text == "decimal" && hasBytes:
		precision, _ := integer(v.Get("precision"), 32)
		scale, _ := integer(v.Get("scale"), 32)
		fits := n.kind == kindBytes || float64(precision) <= math.Log10(2)*(8*float64(n.size)-1) && n.size <= 512
		if fits && precision > 0 && precision <= maxPrecision && scale >= 0 && scale <= precision {
			return logicalType{text, int(precision), int(scale)}
		}
		return logicalType{name: opaque}
	case text == "big-decimal" && n.kind == kindBytes, text == "duration" && n.kind == kindFixed && n.size == 12:
		return logicalType{name: opaque}
	}
	return logicalType{}
}
