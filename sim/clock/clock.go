// Package clock defines Time, the virtual time of a simulation run.
package clock

import "fmt"

// Time is the virtual time since the start of the run, in nanoseconds.
type Time int64

// Units of Time.
const (
	Microsecond Time = 1_000
	Millisecond      = 1000 * Microsecond
	Second           = 1000 * Millisecond
)

// String formats a time in the largest unit that divides it.
func (t Time) String() string {
	switch {
	case t%Second == 0:
		return fmt.Sprintf("%ds", t/Second)
	case t%Millisecond == 0:
		return fmt.Sprintf("%dms", t/Millisecond)
	case t%Microsecond == 0:
		return fmt.Sprintf("%dµs", t/Microsecond)
	}
	return fmt.Sprintf("%dns", int64(t))
}
