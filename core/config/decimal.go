package config

import (
	"math"
	"strconv"
	"strings"
)

// decimal represents the number 0.DIGITS times 10^point. It avoids floating point, so that a value parses identically
// on every platform.
type decimal struct {
	negative bool
	digits   string // without leading or trailing zeros; empty for 0
	point    int
}

// parseDecimal parses forms such as 0.5, .5, 1 and 5e-1.
func parseDecimal(s string) (n decimal, ok bool) {
	if rest, minus := strings.CutPrefix(s, "-"); minus {
		n.negative, s = true, rest
	} else {
		s = strings.TrimPrefix(s, "+")
	}
	if at := strings.IndexAny(s, "eE"); at >= 0 {
		power, err := strconv.ParseInt(s[at+1:], 10, 16)
		if err != nil {
			return n, false
		}
		n.point, s = int(power), s[:at]
	}
	whole, fraction, _ := strings.Cut(s, ".")
	n.digits = whole + fraction
	if n.digits == "" || strings.Trim(n.digits, "0123456789") != "" {
		return n, false
	}
	n.point += len(whole)
	leading := len(n.digits)
	n.digits = strings.TrimLeft(n.digits, "0")
	n.point -= leading - len(n.digits)
	if n.digits = strings.TrimRight(n.digits, "0"); n.digits == "" {
		n.point = 0
	}
	return n, true
}

// fraction reports whether the number is between 0 and 1, inclusive.
func (n decimal) fraction() bool {
	return n.digits == "" || !n.negative && (n.point <= 0 || n.point == 1 && n.digits == "1")
}

// shifted returns the number times 10^power, truncated to an integer and clamped to the range from 0 to MaxInt64.
func (n decimal) shifted(power int) int64 {
	size := n.point + power
	switch {
	case n.negative || n.digits == "" || size <= 0:
		return 0
	case size > 18:
		return math.MaxInt64
	case size < len(n.digits):
		n.digits = n.digits[:size]
	}
	whole, _ := strconv.ParseInt(n.digits+strings.Repeat("0", size-len(n.digits)), 10, 64) // at most 18 digits
	return whole
}

// String formats the number like Java, for example as 1.0, 0.25 or 1.0E-4.
func (n decimal) String() string {
	sign := ""
	if n.negative {
		sign = "-"
	}
	switch size := len(n.digits); {
	case size == 0:
		return sign + "0.0"
	case n.point < -2 || n.point > 7:
		return sign + n.digits[:1] + "." + n.digits[1:] + strings.Repeat("0", max(2-size, 0)) + "E" + strconv.Itoa(n.point-1)
	case n.point <= 0:
		return sign + "0." + strings.Repeat("0", -n.point) + n.digits
	case size <= n.point:
		return sign + n.digits + strings.Repeat("0", n.point-size) + ".0"
	}
	return sign + n.digits[:n.point] + "." + n.digits[n.point:]
}
