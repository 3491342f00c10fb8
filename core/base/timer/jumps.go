package timer

import "odradek/core/base/limit"

const (
	minJumpMs = 60_000 // the least change of the wall clock that counts as a jump
	maxJumps  = 16
)

// Jumps records jumps of the wall clock against the monotonic clock. After a jump, active state can look idle, and
// its expiry would be irreversible. The zero value is ready to use.
type Jumps struct {
	Limits limit.Scale

	known    bool
	offsetMs int64 // the wall clock minus the monotonic clock
	recent   []jump
}

type jump struct {
	atMs     int64 // on the monotonic clock
	offsetMs int64 // before the jump
}

// Observe records a reading of both clocks.
func (j *Jumps) Observe(monoMs, wallMs int64) {
	offset := wallMs - monoMs
	if j.known && max(offset-j.offsetMs, j.offsetMs-offset) >= minJumpMs {
		if len(j.recent) > j.Limits.Of(maxJumps-1) { // merging the oldest two can only delay an expiry
			j.recent[1].offsetMs = min(j.recent[0].offsetMs, j.recent[1].offsetMs)
			j.recent = j.recent[1:]
		}
		j.recent = append(j.recent, jump{monoMs, j.offsetMs})
	}
	j.known, j.offsetMs = true, offset
}

// Gain returns how far jumps have advanced the wall clock during the period that ends at monoMs. Subtract it from the
// wall clock to decide whether a timestamp is older than that period. A nil receiver has seen no jumps.
func (j *Jumps) Gain(monoMs, periodMs int64) (ms int64) {
	if j == nil {
		return 0
	}
	for _, x := range j.recent {
		if monoMs-x.atMs < periodMs {
			ms = max(ms, j.offsetMs-x.offsetMs)
		}
	}
	return ms
}
