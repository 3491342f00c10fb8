package scenario

import (
	"odradek/core/record"
	"odradek/sim/clock"
)

// WallBase is the wall-clock time at which every run starts.
const WallBase record.UnixMillis = 1_750_000_000_000

// Time is virtual time in nanoseconds since the start of the run.
type Time = clock.Time

// Units of Time.
const (
	Microsecond = clock.Microsecond
	Millisecond = clock.Millisecond
	Second      = clock.Second
)
