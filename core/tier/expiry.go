package tier

import "slices"

// A restore point expires when a later one has existed for backup.retention.ms. That time is measured by Backup.Clock,
// which the store coordinator advances using its monotonic clock. An incorrect wall clock therefore cannot expire a
// restore point, and cluster downtime is not counted.

const (
	// marksPerRetention is the maximum number of marks that are added in one retention period. A restore point expires
	// late by at most this fraction of the period.
	marksPerRetention = 64
	// maxMarks limits the number of marks, which can grow after the retention is raised.
	maxMarks = 2 * marksPerRetention
)

// Mark records that all restore points below Point had been superseded when Backup.Clock had the value At.
type Mark struct{ Point, At int64 }

// Tick advances Backup.Clock. The zero value does nothing.
type Tick struct {
	From        int64 // the value of Backup.Clock that the coordinator has read
	ElapsedMs   int64 // the time since the coordinator read that value
	RetentionMs int64
	Disabled    bool // backup is disabled, so the newest point expires too
}

// Current returns the earliest restore point that has not been superseded by a later one.
func (b *Backup) Current(disabled bool) int64 {
	switch {
	case disabled:
		return b.Number + 1
	case b.Complete.Number > 0:
		return b.Complete.Number
	}
	return b.Newest.Number
}

// Horizon returns the number below which all restore points have expired.
func (b *Backup) Horizon(retentionMs int64) (point int64) {
	for _, m := range b.Marks {
		if b.Clock-m.At >= retentionMs {
			point = m.Point
		}
	}
	return point
}

// NeedsMark reports whether a tick at the given clock would add a mark.
func (b *Backup) NeedsMark(clock, retentionMs int64, disabled bool) bool {
	current := b.Current(disabled)
	if n := len(b.Marks); n > 0 {
		return current > b.Marks[n-1].Point && clock-b.Marks[n-1].At >= retentionMs/marksPerRetention
	}
	return b.Oldest != 0 && current > b.Oldest
}

// Advance applies a tick and reports whether it did. It ignores the tick if another one has changed the clock first. It
// replaces b.Marks with a new slice.
func (b *Backup) Advance(t Tick) bool {
	if t.ElapsedMs <= 0 || t.From != b.Clock || b.Clock+t.ElapsedMs < 0 {
		return false
	}
	b.Clock += t.ElapsedMs
	floor := max(b.Horizon(t.RetentionMs), b.Oldest+1)
	b.Marks = slices.DeleteFunc(slices.Clone(b.Marks), func(m Mark) bool { return m.Point < floor || b.Oldest == 0 })
	if len(b.Marks) >= maxMarks { // dropping a mark only delays an expiry
		for i := range maxMarks / 2 {
			b.Marks[i] = b.Marks[2*i+1]
		}
		b.Marks = b.Marks[:maxMarks/2]
	}
	if b.NeedsMark(b.Clock, t.RetentionMs, t.Disabled) {
		b.Marks = append(b.Marks, Mark{b.Current(t.Disabled), b.Clock})
	}
	if len(b.Marks) == 0 {
		b.Marks = nil
	}
	return true
}
