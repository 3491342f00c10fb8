package quantity

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"odradek/internal/base/input/lazyregexp"
)

// All prefixes are powers of 1024.
var sizeUnits = []unit{
	{1 << 50, []string{"p", "pb", "pi", "pib"}},
	{1 << 40, []string{"t", "tb", "ti", "tib"}},
	{1 << 30, []string{"g", "gb", "gi", "gib"}},
	{1 << 20, []string{"m", "mb", "mi", "mib"}},
	{1 << 10, []string{"k", "kb", "ki", "kib"}},
	{1, []string{"", "b", "byte", "bytes"}},
}

// Network speeds are written as Mb/s for megabits. Sizes on disk are never counted in bits.
var bitSymbol = lazyregexp.New(`^([\d.]+(?:[eE][+-]?\d+)?)([KMGTP]i?)b(?:/[sS])?$`)

// A number of bytes has no fraction, so the dot in 500.000 separates thousands.
var dottedThousands = lazyregexp.New(`^[1-9]\d{0,2}\.\d{3}(?:/s)?$`)

// ParseSize parses a whole number of bytes, such as 4096, 512MB or 1Gi. The result can be negative.
func ParseSize(text string) (int64, error) {
	text = unquoted(text)
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n, nil
	}
	number, factor, ok := splitUnit(text, sizeUnits)
	if size, isWhole := whole(number * float64(factor)); ok && isWhole {
		return size, nil
	}
	return 0, errors.New("expected a whole number of bytes, such as 4096, 512MiB or 1Gi")
}

// CheckRate returns an error with both meanings if a rate has an ambiguous unit.
func CheckRate(text string) error {
	if dottedThousands().MatchString(unquoted(text)) {
		return errors.New("the dot is ambiguous: write bytes per second without separators, such as 500000 or 500KB")
	}
	m := bitSymbol().FindStringSubmatch(withoutSpaces(unquoted(text)))
	if m == nil {
		return nil
	}
	return fmt.Errorf("the unit %[2]sb is ambiguous: it can mean bits or bytes per second; write %[1]s%[2]sB for "+
		"bytes, or divide the number by 8 if it counts bits", m[1], m[2])
}

// ParseRate parses bytes per second, such as 1000000, 50MB or 1.5Gi/s. It discards a fraction of a byte.
func ParseRate(text string) (int64, error) {
	if err := CheckRate(text); err != nil {
		return 0, err
	}
	number, factor, ok := splitUnit(strings.TrimSuffix(strings.ToLower(withoutSpaces(unquoted(text))), "/s"), sizeUnits)
	if rate := number * float64(factor); ok && rate >= 0 && rate < 1<<50 {
		return int64(rate), nil
	}
	return 0, errors.New("expected bytes per second, such as 1000000, 50MB or 1Gi/s")
}
