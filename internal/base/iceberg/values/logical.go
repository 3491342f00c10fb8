package values

import (
	"cmp"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"

	"odradek/internal/base/iceberg/columns"
)

// maxDecimalDigits bounds the arithmetic for a decimal of variable scale.
const maxDecimalDigits = 1000

// Debezium writes these numbers for PostgreSQL's timestamps infinity and -infinity, whatever the field's unit.
const (
	positiveInfinity = 9223372036825200000
	negativeInfinity = -9223372036832400000
)

// Convert converts a value that is not null from the type of its field to the type of its column.
func (a *Arena) Convert(b *columns.Binding, v Value) Value {
	switch b.Logical {
	case columns.EpochDays:
		if v.Int < math.MinInt32 || v.Int > math.MaxInt32 {
			return a.Lose()
		}
	case columns.EpochMillis:
		if v.Int == positiveInfinity || v.Int == negativeInfinity {
			return a.infinity(v.Int)
		}
		return a.Timestamp(v.Int, 1e6)
	case columns.EpochNanos:
		return a.Timestamp(v.Int, 1)
	case columns.MillisOfDay:
		return a.clock(v.Int, 1e3)
	case columns.MicrosOfDay:
		return a.clock(v.Int, 1e6)
	case columns.NanosOfDay:
		return a.clock(v.Int, 1e9)
	case columns.ZonedTimestamp:
		return a.zonedTimestamp(string(v.Bytes))
	case columns.VariableDecimal:
		return a.variableDecimal(v.Field(0), v.Field(1))
	case columns.DecimalText:
		return a.parseDecimal(string(v.Bytes), b.Digits)
	case columns.DoubleText:
		return a.ParseDouble(string(v.Bytes))
	}
	return v
}

func (a *Arena) zonedTimestamp(text string) Value {
	switch text {
	case "infinity":
		return a.infinity(positiveInfinity)
	case "-infinity":
		return a.infinity(negativeInfinity)
	}
	return a.ParseTime(columns.TimestampTZ, text)
}

// infinity returns the value that a MicroTimestamp has, so that all timestamp columns agree.
func (a *Arena) infinity(micros int64) Value {
	a.Respelled = true
	return Int(micros)
}

// ParseDouble converts a JSON number. It reports a loss unless the double, printed with as many digits as the literal,
// has the same digits.
func (a *Arena) ParseDouble(literal string) Value {
	number, err := strconv.ParseFloat(literal, 64)
	if err != nil {
		return a.Lose()
	}
	if len(literal) > 15 || strings.ContainsAny(literal, "eE") {
		digits := significantDigits(literal)
		printed := strconv.FormatFloat(number, 'e', min(len(digits), 40)-1, 64)
		a.Lossy = a.Lossy || significantDigits(printed) != digits
	}
	return Float(number)
}

func significantDigits(literal string) string {
	mantissa, _, _ := strings.Cut(strings.ToLower(literal), "e")
	return strings.Trim(strings.Replace(mantissa, ".", "", 1), "-0")
}

// DecimalText returns the JSON number for an unscaled big-endian two's complement integer.
func (a *Arena) DecimalText(data []byte, scale int) Value {
	if len(data) == 0 || len(data) > maxDecimalDigits/2 {
		return a.Lose()
	}
	return a.String(Unscaled(data).String() + "e" + strconv.Itoa(-scale))
}

// parseDecimal converts a JSON number.
func (a *Arena) parseDecimal(literal string, to columns.Digits) Value {
	mantissa, exponent, _ := strings.Cut(strings.ToLower(literal), "e")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	shift, err := strconv.ParseInt(cmp.Or(exponent, "0"), 10, 32)
	if err != nil || len(mantissa) > maxDecimalDigits {
		return a.Lose()
	}
	unscaled, _ := new(big.Int).SetString(whole+fraction, 10)
	return a.rescale(unscaled, int64(len(fraction))-shift, to)
}

// clock formats a time of day. Like MySQL's TIME, it can be negative or exceed a day.
func (a *Arena) clock(count int64, perSecond uint64) Value {
	sign, size := "", uint64(count)
	if count < 0 {
		sign, size = "-", -size
	}
	seconds, nanos := size/perSecond, size%perSecond*(1e9/perSecond)
	text := fmt.Sprintf("%s%02d:%02d:%02d.%09d", sign, seconds/3600, seconds/60%60, seconds%60, nanos)
	return a.String(strings.TrimSuffix(strings.TrimRight(text, "0"), "."))
}

func (a *Arena) variableDecimal(scale, data Value) Value {
	if !scale.Valid || !data.Valid || len(data.Bytes) > maxDecimalDigits/2 {
		return a.Lose()
	}
	return a.rescale(Unscaled(data.Bytes), scale.Int,
		columns.Digits{Precision: columns.VariablePrecision, Scale: columns.VariableScale})
}

// rescale rounds toward zero.
func (a *Arena) rescale(unscaled *big.Int, scale int64, to columns.Digits) Value {
	if max(scale, -scale) > maxDecimalDigits {
		return a.Lose()
	}
	shift := int64(to.Scale) - scale
	factor := new(big.Int).Exp(big.NewInt(10), big.NewInt(max(shift, -shift)), nil)
	if shift >= 0 {
		unscaled.Mul(unscaled, factor)
	} else if _, rest := unscaled.QuoRem(unscaled, factor, new(big.Int)); rest.Sign() != 0 {
		a.Lossy = true
	}
	return a.BigDecimal(unscaled, to.Precision)
}

// Unscaled decodes a big-endian two's complement integer.
func Unscaled(data []byte) *big.Int {
	unscaled := new(big.Int).SetBytes(data)
	if len(data) > 0 && data[0] >= 0x80 {
		unscaled.Sub(unscaled, new(big.Int).Lsh(big.NewInt(1), uint(8*len(data))))
	}
	return unscaled
}
