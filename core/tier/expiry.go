package tier

import "slices"

// A restore point expires when a later one has existed for backup.retention.ms. That time is measured by Backup.Clock,
// which the store coordinator advances by its monotonic clock. A wrong wall clock therefore expires nothing, and
// neither does the time for which the cluster is down.

const (
	// marksPerRetention spaces the marks. A point expires late by at most this fraction of the retention.
	marksPerRetention = 64
	// maxMarks bounds the marks after the retention was raised.
	maxMarks = 2 * marksPerRetention
)

// Mark records that all points below Point had been replaced when Backup.Clock was At.
type Mark struct{ Point, At int64 }

// Tick advances Backup.Clock. The zero value does nothing.
type Tick struct {
	From        int64 // the Clock that the coordinator has seen
	ElapsedMs   int64 // since it has seen that
	RetentionMs int64
	Disabled    bool // backup is disabled, so the newest point expires too
}

// Current returns the earliest point that no later one has replaced.
func (b *Backup) Current(disabled bool) int64 {
	switch {
	case disabled:
		return b.Number + 1
	case b.Complete.Number > 0:
		return b.Complete.Number
	}
	return b.Newest.Number
}

// Horizon returns the number below which all points have expired.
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

// Advance applies a tick, unless another one has come first, and reports whether it did. It replaces b.Marks.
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
