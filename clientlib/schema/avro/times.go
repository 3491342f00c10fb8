package avro

import (
	"math/big"
	"strings"
	"time"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

// integerValue converts the value of an int or a long, which may be a date or a timestamp in text.
func integerValue(n *node, v *jsontree.Value, at *walk.Path) (int64, *mismatch) {
	if v.Is(jsontree.String) {
		return n.logical.parseTime(v, at)
	}
	number, ok := integer(v, n.bits())
	if !ok {
		return 0, unexpected(n, v, at)
	}
	if n.logical.timeOfDay() {
		if day := int64(24 * time.Hour / timeUnits[n.logical.name]); number < 0 || number >= day {
			return 0, mismatchf(at, "%s is not a time of day; a %s is from 0 to %d", v, n.logical.name, day-1)
		}
	}
	return number, nil
}

// parseTime converts a date or a timestamp, if the type can hold it exactly.
func (l logicalType) parseTime(v *jsontree.Value, at *walk.Path) (int64, *mismatch) {
	layout, text, example := time.RFC3339, v.Text, "2030-01-31T12:00:00Z"
	if l.name == "date" {
		layout, example = time.DateOnly, "2030-01-31"
	} else if strings.HasPrefix(l.name, "local-") { // a UTC offset would make a local timestamp ambiguous
		layout, example = "2006-01-02T15:04:05", "2030-01-31T12:00:00"
		text = strings.TrimSuffix(strings.TrimSuffix(text, "+00:00"), "Z")
	}
	instant, err := time.Parse(layout, text)
	if err != nil {
		return 0, mismatchf(at, "%s is not a %s; write a text such as %q, or the stored integer", v, l.name, example)
	}
	count := big.NewInt(instant.Unix())
	count.Mul(count, big.NewInt(int64(time.Second))).Add(count, big.NewInt(int64(instant.Nanosecond())))
	_, rest := count.QuoRem(count, big.NewInt(int64(timeUnits[l.name])), new(big.Int))
	switch {
	case rest.Sign() != 0 || fractionDigits(text) > 9: // time.Parse drops further digits
		return 0, mismatchf(at, "%s is more precise than a %s; round it", v, l.name)
	case !count.IsInt64():
		return 0, mismatchf(at, "%s is out of range for a %s", v, l.name)
	}
	return count.Int64(), nil
}

// fractionDigits returns the number of significant digits in the fraction of a timestamp's seconds.
func fractionDigits(text string) int {
	_, fraction, _ := strings.Cut(strings.Replace(text, ",", ".", 1), ".")
	if zone := strings.IndexAny(fraction, "Z+-"); zone >= 0 {
		fraction = fraction[:zone]
	}
	return len(strings.TrimRight(fraction, "0"))
}
