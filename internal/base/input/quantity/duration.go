package quantity

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"odradek/internal/base/input/lazyregexp"
)

const day = 24 * time.Hour

var durationUnits = []unit{
	{int64(7 * day), []string{"w", "week", "weeks"}},
	{int64(day), []string{"d", "day", "days"}},
	{int64(time.Hour), []string{"h", "hour", "hours"}},
	{int64(time.Minute), []string{"m", "min", "minute", "minutes"}},
	{int64(time.Second), []string{"s", "second", "seconds"}},
	{int64(time.Millisecond), []string{"ms", "millisecond", "milliseconds"}},
	{int64(time.Microsecond), []string{"us", "µs", "μs"}},
	{1, []string{"ns"}},
}

var (
	// M is minutes in ISO 8601 times, but months in ISO 8601 dates and in systemd.
	capitalM     = lazyregexp.New(`^([+-]?(?:[\d.]+[a-zA-Z]+)*[\d.]+(?:[eE][+-]?\d+)?)M((?:[\d.]+[a-zA-Z]+)*)$`)
	durationTerm = lazyregexp.New(`^[\d.]+[a-zA-Zµμ]+`)
	isoDuration  = lazyregexp.New(`(?i)^P(\d+W)?(\d+D)?(?:T(\d+H)?(\d+M)?(\d+(?:\.\d+)?S)?)?$`)

	errDuration = errors.New("expected a duration with a unit, such as 30s, 1h30m, 7d or PT1H30M")
	errTooLong  = errors.New("the duration is too long: the limit is 106751d")
)

// CheckDuration returns an error with both meanings if a duration has an ambiguous unit.
func CheckDuration(text string) error {
	m := capitalM().FindStringSubmatch(withoutSpaces(unquoted(text)))
	if m == nil {
		return nil
	}
	return fmt.Errorf("the unit M is ambiguous: it can mean minutes or months; write %smin%s for minutes, or a "+
		"number of days for months, such as 30d for one month", m[1], m[2])
}

// ParseDuration parses a duration such as 90s, 1h30m, "2 weeks" or PT1H30M. A day has 24 hours. The result can be
// negative. The only number that needs no unit is 0.
func ParseDuration(text string) (time.Duration, error) {
	if d, err := time.ParseDuration(withoutSpaces(unquoted(text))); err == nil {
		return d, nil // exact to the nanosecond, unlike a float64
	}
	nanoseconds, err := durationIn(text, time.Nanosecond)
	if err == nil && math.Abs(nanoseconds) >= math.MaxInt64 {
		err = errTooLong
	}
	if err != nil {
		return 0, err
	}
	return time.Duration(math.Round(nanoseconds)), nil
}

// durationIn parses a duration as a multiple of base, so the result can exceed the range of time.Duration.
func durationIn(text string, base time.Duration) (float64, error) {
	if err := CheckDuration(text); err != nil {
		return 0, err
	}
	text = withoutSpaces(unquoted(text))
	if number, factor, ok := splitUnit(text, durationUnits); ok {
		return number * (float64(factor) / float64(base)), nil
	}
	text, negative := strings.CutPrefix(text, "-")
	if m := isoDuration().FindStringSubmatch(text); m != nil {
		text = strings.Join(m[1:], "")
	}
	var sum float64
	for first := true; first || text != ""; first = false {
		term := durationTerm().FindString(text)
		number, factor, ok := splitUnit(term, durationUnits)
		if !ok {
			return 0, errDuration
		}
		sum, text = sum+number*(float64(factor)/float64(base)), text[len(term):]
	}
	if negative {
		sum = -sum
	}
	return sum, nil
}

// DurationValue is the value of a flag that takes a duration. It implements pflag.Value.
type DurationValue time.Duration

// DurationFlag sets *d to its default, and returns the flag value that stores into d.
func DurationFlag(d *time.Duration, byDefault time.Duration) *DurationValue {
	*d = byDefault
	return (*DurationValue)(d)
}

// Set parses the argument of the flag.
func (v *DurationValue) Set(text string) error {
	d, err := ParseDuration(text)
	if err == nil {
		*v = DurationValue(d)
	}
	return err
}

func (v *DurationValue) String() string { return time.Duration(*v).String() }

// Type returns the name of the argument in the help.
func (*DurationValue) Type() string { return "duration" }
