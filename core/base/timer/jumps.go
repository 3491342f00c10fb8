package timer

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/limit"
)

const (
	// JumpWaitMs is the longest running time for which a jump of the wall clock delays a deletion.
	JumpWaitMs = 3_600_000
	// MinJumpMs is the least change of the wall clock that counts as a jump.
	MinJumpMs = 60_000
	// minDowntimeMs is the least time between two runs that counts as a jump. A shorter one counts as running time.
	minDowntimeMs = 300_000
	maxJumps      = 16
)

// Jumps records jumps of the wall clock against the monotonic clock. After a jump, new data can look old, and its
// deletion would be irreversible (design record 111). A long downtime counts as a jump, because a node cannot tell it
// from a wrong clock. The zero value is ready to use.
type Jumps struct {
	Limits limit.Scale

	known    bool
	offsetMs int64  // the wall clock minus the monotonic clock
	recent   []jump // oldest first
}

type jump struct {
	atMs     int64 // on the monotonic clock; it can be negative for a jump in an earlier run
	offsetMs int64 // before the jump
}

// Observe records a reading of both clocks. It returns how far the wall clock has jumped forward, or 0.
func (j *Jumps) Observe(monoMs, wallMs int64) (aheadMs int64) {
	offset := wallMs - monoMs
	if change := offset - j.offsetMs; j.known && max(change, -change) >= MinJumpMs {
		j.add(jump{monoMs, j.offsetMs})
		aheadMs = max(change, 0)
	}
	j.known, j.offsetMs = true, offset
	return aheadMs
}

func (j *Jumps) add(next jump) {
	j.recent = slices.DeleteFunc(j.recent, func(x jump) bool { return next.atMs-x.atMs >= JumpWaitMs })
	if last := len(j.recent) - 1; last >= j.Limits.Of(maxJumps-1) {
		// A merge can only delay a deletion. It spares the oldest jump, so that frequent jumps cannot do so forever.
		next.offsetMs = min(next.offsetMs, j.recent[last].offsetMs)
		j.recent = j.recent[:last]
	}
	j.recent = append(j.recent, next)
}

// Gain returns how far jumps have advanced the wall clock during the period that ends at monoMs, or during the last
// JumpWaitMs if the period is longer. Subtract it from the wall clock to decide whether a timestamp is older than that
// period. A nil receiver has seen no jumps.
func (j *Jumps) Gain(monoMs, periodMs int64) (ms int64) {
	if j == nil {
		return 0
	}
	for _, x := range j.recent {
		if monoMs-x.atMs < min(periodMs, JumpWaitMs) {
			ms = max(ms, j.offsetMs-x.offsetMs)
		}
	}
	return ms
}

// IsRecent reports whether the wall clock has jumped in either direction during the last JumpWaitMs.
func (j *Jumps) IsRecent(monoMs int64) bool {
	return slices.ContainsFunc(j.recent, func(x jump) bool { return monoMs-x.atMs < JumpWaitMs })
}

// Save returns the text from which the next run resumes: the wall clock, and AGE:GAIN for each recent jump.
func (j *Jumps) Save(monoMs int64) string {
	text := fmt.Append(nil, monoMs+j.offsetMs)
	for _, x := range j.recent {
		if age := monoMs - x.atMs; age < JumpWaitMs {
			text = fmt.Appendf(text, " %d:%d", age, j.offsetMs-x.offsetMs)
		}
	}
	return string(text)
}

// Resume continues from the result of Save in an earlier run, so that the next call of Observe compares the wall clock
// with that run. It ignores what it cannot parse.
func (j *Jumps) Resume(saved string, monoMs, wallMs int64) {
	first, rest, _ := strings.Cut(saved, " ")
	var lastMs int64
	if _, err := fmt.Sscan(first, &lastMs); err != nil {
		return
	}
	savedAtMs := monoMs
	if downtime := wallMs - lastMs; 0 < downtime && downtime < minDowntimeMs {
		savedAtMs -= downtime
	}
	j.known, j.offsetMs, j.recent = true, lastMs-savedAtMs, nil
	for field := range strings.FieldsSeq(rest) {
		var age uint32
		var gain int64
		if _, err := fmt.Sscanf(field, "%d:%d", &age, &gain); err == nil {
			j.add(jump{savedAtMs - int64(age), j.offsetMs - gain})
		}
	}
}
