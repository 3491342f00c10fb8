package quantity

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// MinBareMillis is the lowest number that is a Unix time in milliseconds without the prefix @: September 2001. A lower
// number could be an offset, or a Unix time in seconds.
const MinBareMillis = 1_000_000_000_000

// Form is the way in which a time was written.
type Form int

// The forms.
const (
	Absolute  Form = iota // With a time zone, or in Unix milliseconds.
	Relative              // A duration before now.
	Unzoned               // A date, with or without a time of day, but without a time zone.
	TimeOfDay             // A time of day without a date or a time zone.
)

// NeedsZone reports whether the meaning of a time depends on the default time zone.
func (f Form) NeedsZone() bool { return f == Unzoned || f == TimeOfDay }

// Go accepts a fraction after the seconds of each layout.
var (
	dateTimeLayouts = []string{"2006-01-02T15:04:05", "2006-01-02 15:04:05", "2006-01-02T15:04", "2006-01-02 15:04"}
	zoneLayouts     = []string{"Z07:00", "Z0700", "Z07", " Z07:00", " Z0700", " Z07", " UTC"}
)

var (
	errTime = errors.New("expected a time such as 2026-01-31T12:00:00Z, -1h for one hour ago, or @MILLISECONDS")
	errZone = errors.New("expected a time with a zone, such as 2026-01-31T12:00:00Z or 2026-01-31T13:00:00+01:00, " +
		"or -1h for one hour ago")
)

// ParseTime parses a point in time:
//
//   - RFC 3339, in which the seconds, the time of day and the zone are optional, and a space can replace the T
//   - a time of day, such as 14:30, which means its latest occurrence that is not after now
//   - now, or a duration before now: -1h, "1h ago" or 1h
//   - Unix milliseconds after an @, which is optional from MinBareMillis on
//
// A time without a zone is in the given zone. If zone is nil, such a time is an error.
func ParseTime(text string, now time.Time, zone *time.Location) (time.Time, Form, error) {
	text = unquoted(text)
	digits, marked := strings.CutPrefix(text, "@")
	if ms, err := strconv.ParseInt(digits, 10, 64); err == nil {
		if err := checkMillis(ms); err != nil {
			return time.Time{}, 0, err
		}
		if ms >= MinBareMillis || marked && ms >= 0 {
			return time.UnixMilli(ms), Absolute, nil
		} else if ms >= 0 {
			return time.Time{}, 0, fmt.Errorf("the number is ambiguous: write @%[1]d for Unix milliseconds, "+
				"@%[1]d000 for Unix seconds, or a duration with a unit, such as -%[1]ds", ms)
		}
	}
	if at, ok := parseZoned(strings.ToUpper(text)); ok {
		return at, Absolute, nil
	}
	if at, form, ok := parseUnzoned(strings.ToUpper(text), now, zone); ok && zone == nil {
		return time.Time{}, 0, errZone
	} else if ok {
		return at, form, nil
	}
	at, err := parseRelative(text, now)
	if errors.Is(err, errTime) && zone == nil {
		err = errZone
	}
	return at, Relative, err
}

// ErrTimeUnit marks a Unix time that is probably not in milliseconds.
var ErrTimeUnit = errors.New("the number is ambiguous")

// LooksLikeSeconds reports whether a number has ten digits, like the output of date +%s.
func LooksLikeSeconds(n int64) bool { return n >= 1e9 && n < 1e10 }

func checkMillis(n int64) error {
	switch {
	case LooksLikeSeconds(n):
		return fmt.Errorf("%w: as Unix milliseconds it is in 1970; write @%d000 for Unix seconds, or a time such as "+
			"2026-01-31T12:00:00Z", ErrTimeUnit, n)
	case n >= 10*MinBareMillis && strconv.FormatInt(n, 10)[0] <= '2': // @99999999999999 is deliberate
		return fmt.Errorf("%w: as Unix milliseconds it is in the future by centuries; write 13 digits after the @, "+
			"or a time such as 2026-01-31T12:00:00Z", ErrTimeUnit)
	}
	return nil
}

func parseZoned(text string) (time.Time, bool) {
	for _, dateTime := range dateTimeLayouts {
		for _, zone := range zoneLayouts {
			if at, err := time.ParseInLocation(dateTime+zone, text, time.UTC); err == nil {
				return at, true
			}
		}
	}
	return time.Time{}, false
}

func parseUnzoned(text string, now time.Time, zone *time.Location) (time.Time, Form, bool) {
	if zone == nil {
		zone = time.UTC
	}
	for _, layout := range append([]string{time.DateOnly}, dateTimeLayouts...) {
		if at, err := time.ParseInLocation(layout, text, zone); err == nil {
			return at, Unzoned, true
		}
	}
	for _, layout := range []string{time.TimeOnly, "15:04"} {
		clock, err := time.Parse(layout, text)
		if err != nil {
			continue
		}
		year, month, today := now.In(zone).Date()
		on := func(day int) time.Time {
			return time.Date(year, month, day, clock.Hour(), clock.Minute(), clock.Second(), clock.Nanosecond(), zone)
		}
		if on(today).After(now) {
			return on(today - 1), TimeOfDay, true
		}
		return on(today), TimeOfDay, true
	}
	return time.Time{}, 0, false
}

func parseRelative(text string, now time.Time) (time.Time, error) {
	if strings.EqualFold(text, "now") {
		return now, nil
	}
	span, ago := strings.CutSuffix(text, "ago")
	if strings.HasPrefix(span, "+") && !ago {
		return time.Time{}, errors.New("a relative time is in the past: write -1h for one hour ago")
	}
	if err := CheckDuration(span); err != nil {
		return time.Time{}, err
	}
	d, err := ParseDuration(strings.TrimPrefix(span, "-"))
	if errors.Is(err, errDuration) {
		err = errTime
	}
	if err != nil {
		return time.Time{}, err
	}
	return now.Add(-d), nil
}
