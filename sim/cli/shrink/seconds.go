package shrink

import (
	"fmt"
	"regexp"
	"time"

	"odradek/sim"
	"odradek/sim/scenario"
)

// Clock formats a virtual time in seconds, with three decimals.
func Clock(t sim.Time) string { return fmt.Sprintf("%.3f s", float64(t)/float64(sim.Second)) }

// durationPattern matches a duration as it appears in findings, log events and options: an integer and one unit. It
// does not match settings such as timeout=400ms.
var durationPattern = regexp.MustCompile(`(^|[ (/])([0-9]+(?:ns|µs|ms|s))\b`)

// Seconds reformats the durations in a text as Clock does. It leaves durations below a millisecond unchanged.
func Seconds(text string) string {
	return durationPattern.ReplaceAllStringFunc(text, func(found string) string {
		parts := durationPattern.FindStringSubmatch(found)
		d, err := time.ParseDuration(parts[2])
		if err != nil || d < time.Millisecond {
			return found
		}
		return parts[1] + Clock(sim.Time(d))
	})
}

// OptionLines returns the options of a seed, one per line.
func OptionLines(o *scenario.Options) []string {
	lines := o.Lines()
	for i := range lines {
		lines[i] = Seconds(lines[i])
	}
	return lines
}
