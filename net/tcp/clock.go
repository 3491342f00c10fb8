package tcp

import "time"

// origin precedes every time that this package measures.
var origin = time.Now().Add(-time.Second)

// clock converts t to nanoseconds on the monotonic clock, and never returns 0. Idle time is measured with it. Otherwise
// a jump of the wall clock, or a suspended machine, would make all connections time out at once.
func clock(t time.Time) int64 { return int64(t.Sub(origin)) }
