// Package units reads and writes the values of configurations as people do: 7d for retention.ms,
// 1GiB for segment.bytes. Kafka itself knows plain numbers.
package units

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

type unit struct {
	name  string // as it is told; nothing: nobody counts so
	of    int64
	typed []string
}

var times = []unit{
	{"", 7 * 86_400_000, []string{"w", "week", "weeks"}}, {"day", 86_400_000, []string{"d", "day", "days"}},
	{"hour", 3_600_000, []string{"h", "hour", "hours"}}, {"minute", 60_000, []string{"m", "min", "minute", "minutes"}},
	{"second", 1000, []string{"s", "second", "seconds"}}, {"", 1, []string{"ms", "millisecond", "milliseconds"}},
}

var sizes = []unit{
	{"TiB", 1 << 40, []string{"t", "tb", "tib"}}, {"GiB", 1 << 30, []string{"g", "gb", "gib"}},
	{"MiB", 1 << 20, []string{"m", "mb", "mib"}}, {"KiB", 1 << 10, []string{"k", "kb", "kib"}},
	{"", 1, []string{"b", "byte", "bytes"}},
}

// of returns the units of a configuration key; nil: it has none.
func of(key string) []unit {
	switch {
	case strings.HasSuffix(key, ".ms"):
		return times
	case strings.HasSuffix(key, ".bytes"):
		return sizes
	}
	return nil
}

// Read returns a value as Kafka takes it. What is no number with a unit stays as it is: the broker
// says what is wrong with it. So does a value with an ambiguous unit, which Check explains.
func Read(key, value string) string {
	text := strings.ToLower(strings.Join(strings.Fields(value), ""))
	number := strings.TrimRight(text, "abcdefghijklmnopqrstuvwxyz")
	i := slices.IndexFunc(of(key), func(u unit) bool { return slices.Contains(u.typed, text[len(number):]) })
	n, err := strconv.ParseFloat(number, 64)
	if i < 0 || err != nil || Check(key, value) != nil {
		return value
	}
	product := n * float64(of(key)[i].of)
	if math.Abs(product) > 1<<62 || product != math.Trunc(product) {
		return value
	}
	return strconv.FormatInt(int64(product), 10)
}

// Tell says what a value means; nothing: the number says it.
func Tell(key, value string) string {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil || n <= 0 || n == math.MaxInt64 || n == math.MaxInt32 {
		return ""
	}
	i := slices.IndexFunc(of(key), func(u unit) bool { return u.name != "" && n >= u.of })
	if i < 0 {
		return ""
	}
	u := of(key)[i]
	text := strconv.FormatFloat(math.Round(10*float64(n)/float64(u.of))/10, 'f', -1, 64)
	if slices.Contains(u.typed, u.name+"s") && text != "1" {
		return text + " " + u.name + "s"
	}
	return text + " " + u.name
}

// Size writes bytes.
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

// Seconds writes a time as people say it; a negative one is not known.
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

// Rate reads bytes a second, such as 50MB, 1.5 GiB/s or 1000000. It rejects an ambiguous unit, which CheckRate
// explains.
func Rate(typed string) (perSecond int64, ok bool) {
	text := strings.TrimSuffix(strings.ToLower(strings.Join(strings.Fields(strings.Trim(typed, `"' `)), "")), "/s")
	number := strings.TrimRight(text, "abcdefghijklmnopqrstuvwxyz")
	n, err := strconv.ParseFloat(number, 64)
	if name := text[len(number):]; name != "" {
		i := slices.IndexFunc(sizes, func(u unit) bool { return slices.Contains(u.typed, name) })
		if i < 0 {
			return 0, false
		}
		n *= float64(sizes[i].of)
	}
	return int64(n), err == nil && n >= 0 && n < 1<<50 && CheckRate(typed) == nil
}
