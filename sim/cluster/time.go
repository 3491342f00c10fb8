package cluster

import "odradek/sim/clock"

// Time is virtual time in nanoseconds since the start of the run.
type Time = clock.Time

// Units of Time.
const (
	Microsecond = clock.Microsecond
	Millisecond = clock.Millisecond
	Second      = clock.Second
)
