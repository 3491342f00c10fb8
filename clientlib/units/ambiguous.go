package units

import (
	"fmt"
	"regexp"
	"strings"
)

var (
	// M is minutes in ISO 8601 times, but months in ISO 8601 dates and in systemd.
	capitalM = regexp.MustCompile(`^([+-]?[\d.]+(?:[eE][+-]?\d+)?)M$`)
	// Network speeds are written as Mb/s for megabits. Sizes on disk are never counted in bits.
	bitSymbol = regexp.MustCompile(`^([\d.]+(?:[eE][+-]?\d+)?)([KMGT]i?)b(?:/[sS])?$`)
)

func withoutSpaces(text string) string { return strings.Join(strings.Fields(text), "") }

// Check returns an error with both meanings if the value of a config has an ambiguous unit.
func Check(key, value string) error {
	if !strings.HasSuffix(key, ".ms") {
		return nil
	}
	return CheckDuration(value)
}

// CheckDuration returns an error with both meanings if a duration has an ambiguous unit.
func CheckDuration(text string) error {
	m := capitalM.FindStringSubmatch(withoutSpaces(text))
	if m == nil {
		return nil
	}
	return fmt.Errorf("the unit M is ambiguous: it can mean minutes or months; write %smin for minutes, or a "+
		"number of days for months, such as 30d for one month", m[1])
}

// CheckRate returns an error with both meanings if a rate has an ambiguous unit.
func CheckRate(text string) error {
	m := bitSymbol.FindStringSubmatch(withoutSpaces(strings.Trim(text, `"' `)))
	if m == nil {
		return nil
	}
	return fmt.Errorf("the unit %[2]sb is ambiguous: it can mean bits or bytes per second; write %[1]s%[2]sB for "+
		"bytes, or divide the number by 8 if it counts bits", m[1], m[2])
}
