package shrink

import (
	"fmt"
	"regexp"
	"time"

	"odradek/sim"
	"odradek/sim/scenario"
)

// Clock writes a virtual time in seconds, with three digits.
func Clock(t sim.Time) string { return fmt.Sprintf("%.3f s", float64(t)/float64(sim.Second)) }

// span is a time as findings, notes and options have it: a whole number of one unit. Settings, such as timeout=400ms, are not meant.
var span = regexp.MustCompile(`(^|[ (/])([0-9]+(?:ns|µs|ms|s))\b`)

// Seconds writes the times of a text as Clock does. What is shorter than a millisecond stays.
func Seconds(text string) string {
	return span.ReplaceAllStringFunc(text, func(found string) string {
		parts := span.FindStringSubmatch(found)
		d, err := time.ParseDuration(parts[2])
		if err != nil || d < time.Millisecond {
			return found
		}
		return parts[1] + Clock(sim.Time(d))
	})
}

// OptionLines are a seed's options, a line each.
func OptionLines(o *scenario.Options) []string {
	lines := o.Lines()
	for i := range lines {
		lines[i] = Seconds(lines[i])
	}
	return lines
}
