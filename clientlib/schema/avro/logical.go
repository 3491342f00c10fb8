package avro

import (
	"math"
	"strings"
	"time"

	"odradek/clientlib/schema/internal/jsontree"
)

// maxPrecision limits the cost of decimal arithmetic. Decimals with a higher precision are treated as raw bytes.
const maxPrecision = 1000

// opaque is the name used for logical types whose values appear in JSON only as raw bytes.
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

func (l logicalType) decimal() bool           { return l.name == "decimal" }
func (l logicalType) timeOfDay() bool         { return strings.HasPrefix(l.name, "time-") }
func (l logicalType) isDateOrTimestamp() bool { return timeUnits[l.name] != 0 && !l.timeOfDay() }

// logicalTypeOf returns the logical type of a node. It ignores invalid logical types, as the specification requires. An
// invalid decimal becomes opaque instead, so that a string such as "12" is rejected and not stored as two characters.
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
