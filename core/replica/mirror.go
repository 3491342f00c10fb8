package replica

import (
	"odradek/core/mirror"
	"odradek/core/record"
)

// Mirroring is what a leader remembers about a mirrored partition. It is valid for one leader epoch.
type Mirroring struct {
	Epoch record.Epoch
	// The copier has compared the log with the source's in this generation of the topic and this epoch of the source.
	CheckedIn   record.Offset
	SourceEpoch record.Epoch
	SealEnd     record.Offset // the offset after this leader's reset marker; 0: it has appended none
}

// Mirroring returns the state of the current leader epoch.
func (r *Replica) Mirroring() *Mirroring {
	if epoch := r.Assigned().LeaderEpoch; r.mirroring == nil || r.mirroring.Epoch != epoch {
		r.mirroring = &Mirroring{Epoch: epoch}
	}
	return r.mirroring
}

// Checked notes that the copier has compared the log with the source's.
func (m *Mirroring) Checked(generation record.Offset, source record.Epoch) {
	m.CheckedIn, m.SourceEpoch = generation, source
}

// Sealed notes the end of this leader's reset marker.
func (m *Mirroring) Sealed(end record.Offset) { m.SealEnd = end }

// ReadOnly reports whether a mirror owns the replica's topic, as of the committed image.
func (l *Logs) ReadOnly(rep *Replica) bool { return l.Committed.Mirrored(rep.ID.Topic).ReadOnly() }

// MissedCut returns the offset to which a rejoin has truncated the partition, if this replica has not done so yet. A
// record of the truncation's leader epoch or a later one proves that it has, so no further state is needed.
func (l *Logs) MissedCut(rep *Replica) (to record.Offset, missed bool) {
	cuts := l.Committed.Mirrored(rep.ID.Topic).Partition(rep.ID.Partition).Cuts
	if len(cuts) == 0 {
		return 0, false
	}
	last := rep.Epochs.At(rep.Ends.Log - 1)
	// A log that was emptied to continue at its leader's start, or at the tier end, may not know that epoch.
	if rep.Start == rep.Ends.Log && (last == record.NoEpoch || rep.Pointer.Tiered) {
		return 0, false
	}
	return mirror.MissedCut(cuts, rep.Ends.Log, last)
}
