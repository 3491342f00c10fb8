// Package units parses and formats config values with units, such as 7d for retention.ms or 1GiB for segment.bytes.
// Kafka itself accepts only plain numbers. Start reading at Read and Format.
package units

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"odradek/internal/base/input/quantity"
)

// unit is a unit in which Format formats values.
type unit struct {
	name   string
	factor int64
	plural bool // the name has a plural form
}

var times = []unit{{"day", 86_400_000, true}, {"hour", 3_600_000, true}, {"minute", 60_000, true},
	{"second", 1000, true}}

var sizes = []unit{{"TiB", 1 << 40, false}, {"GiB", 1 << 30, false}, {"MiB", 1 << 20, false}, {"KiB", 1 << 10, false}}

// unitsOf returns the units of a config key, or nil if it has none.
func unitsOf(key string) []unit {
	switch {
	case strings.HasSuffix(key, ".ms"):
		return times
	case strings.HasSuffix(key, ".bytes"):
		return sizes
	}
	return nil
}

// Read converts a value with a unit to the plain number that Kafka expects. It returns any other value unchanged, so
// that the broker reports the error. That includes a value with an ambiguous unit, which Check explains.
func Read(key, value string) string {
	plain, _ := quantity.Property(key, value)
	return plain
}

// Format formats a config value with a unit, such as "7 days". It returns "" if a unit would add nothing.
func Format(key, value string) string {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil || n <= 0 || n == math.MaxInt64 || n == math.MaxInt32 {
		return ""
	}
	i := slices.IndexFunc(unitsOf(key), func(u unit) bool { return n >= u.factor })
	if i < 0 {
		return ""
	}
	u := unitsOf(key)[i]
	text := strconv.FormatFloat(math.Round(10*float64(n)/float64(u.factor))/10, 'f', -1, 64)
	if u.plural && text != "1" {
		return text + " " + u.name + "s"
	}
	return text + " " + u.name
}

// Size formats a number of bytes with a binary unit.
func Size(n int64) string {
	names := []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB"}
	value, unit := float64(n), 0
	for value >= 1024 && unit < len(names)-1 {
		value, unit = value/1024, unit+1
	}
	digits := 0
	if unit > 0 && value < 10 {
		digits = 1
	}
	return strconv.FormatFloat(value, 'f', digits, 64) + " " + names[unit]
}

// Seconds formats a duration with one unit. A negative value means unknown.
func Seconds(seconds float64) string {
	switch {
	case seconds < 0:
		return "?"
	case seconds < 120:
		return strconv.Itoa(int(seconds)) + " s"
	case seconds < 2*3600:
		return strconv.Itoa(int(seconds/60)) + " min"
	case seconds < 48*3600:
		return strconv.Itoa(int(seconds/3600)) + " h"
	}
	return strconv.Itoa(int(seconds/86400)) + " days"
}

// Rate parses bytes per second, such as 50MB, 1.5 GiB/s or 1000000. It rejects an ambiguous unit, which CheckRate
// explains.
func Rate(typed string) (perSecond int64, ok bool) {
	perSecond, err := quantity.ParseRate(typed)
	return perSecond, err == nil
}
