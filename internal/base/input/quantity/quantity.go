// Package quantity parses the times, durations, sizes and rates that users type in commands, files and the console.
// docs/reference/units.md describes the syntax. No function of this package reads a clock.
//
// An error states what is wrong and how to fix it. The caller adds the value and the name of the flag or field.
package quantity

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"odradek/internal/base/input/lazyregexp"
)

// unit is a multiple of a base unit, with its spellings in lower case.
type unit struct {
	factor    int64
	spellings []string
}

// splitUnit returns the number and the factor of a text such as "1.5 GiB".
func splitUnit(text string, units []unit) (number float64, factor int64, ok bool) {
	text = strings.ToLower(withoutSpaces(text))
	digits := strings.TrimRight(text, "abcdefghijklmnopqrstuvwxyzµμ")
	i := slices.IndexFunc(units, func(u unit) bool { return slices.Contains(u.spellings, text[len(digits):]) })
	number, err := strconv.ParseFloat(digits, 64)
	if i < 0 || err != nil {
		return 0, 0, false
	}
	return number, units[i].factor, true
}

// whole converts a number that is an integer apart from rounding errors, such as the product of 1.1 and 1000.
func whole(number float64) (int64, bool) {
	rounded := math.Round(number)
	return int64(rounded), math.Abs(rounded) <= 1<<62 && math.Abs(number-rounded) <= math.Abs(rounded)*1e-15
}

// twoNumbers matches a space between digits that does not separate thousands.
var twoNumbers = lazyregexp.New(`\d (\d{1,2}|\d{4,})(\D|$)`)

// withoutSpaces removes all spaces, unless that would join two numbers, as in "1 30m".
func withoutSpaces(text string) string {
	words := strings.Fields(text)
	if len(words) > 1 && twoNumbers().MatchString(strings.Join(words, " ")) {
		return text
	}
	return strings.Join(words, "")
}

// unquoted removes the spaces and quotes that surround a pasted value.
func unquoted(text string) string { return strings.Trim(strings.TrimSpace(text), `"' `) }
