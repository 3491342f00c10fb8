package replica

import (
	"odradek/core/mirror"
	"odradek/core/record"
)

// Mirroring is the leader's state for a mirrored partition. It is valid for one leader epoch.
type Mirroring struct {
	Epoch record.Epoch
	// CheckedIn is the topic generation, and SourceEpoch the source's leader epoch, in which the mirror's copier last
	// compared this log with the source's log.
	CheckedIn   record.Offset
	SourceEpoch record.Epoch
	SealEnd     record.Offset // the log end offset after this leader has sealed the log
	sealed      bool
}

// Mirroring returns the state of the current leader epoch.
func (r *Replica) Mirroring() *Mirroring {
	if epoch := r.Assigned().LeaderEpoch; r.mirroring == nil || r.mirroring.Epoch != epoch {
		r.mirroring = &Mirroring{Epoch: epoch}
	}
	return r.mirroring
}

// Checked records that the copier has compared the log with the source's log. A delayed request can report an earlier
// comparison, and the copier of an idle partition would not report the later one again.
func (m *Mirroring) Checked(generation record.Offset, source record.Epoch) {
	if m.CheckedIn == generation {
		source = max(source, m.SourceEpoch)
	}
	m.CheckedIn, m.SourceEpoch = generation, source
}

// Sealed records the log end offset after this leader has sealed the log.
func (m *Mirroring) Sealed(end record.Offset) { m.SealEnd, m.sealed = end, true }

// IsSealed reports whether this leader has sealed the log.
func (m *Mirroring) IsSealed() bool { return m.sealed }

// ForgetBatches removes the batches below an offset from the state of a producer.
func (l *Logs) ForgetBatches(rep *Replica, id record.ProducerID, below record.Offset) {
	if rep.Producers.ForgetBatches(id, below) {
		l.countProducers(rep)
	}
}

// CopiedEnd returns the end of the records from before a promotion. After an unclean election, it can differ from the
// offset in the seal.
func (r *Replica) CopiedEnd(p mirror.Partition) record.Offset {
	if r.Epochs.Latest() != record.NoEpoch && r.Epochs.Latest() < p.Fence {
		return r.Ends.Log
	}
	if _, copied := r.EpochEnd(p.Fence - 1); copied > r.Start {
		return copied
	}
	return min(r.Start, p.Seal.Copied) // Retention has removed the epochs of the copied records.
}

// HasSharedProducerID reports whether a replica knows a producer whose ID both this cluster and another one may have
// assigned. next is the cluster's next producer ID.
func (r *Replica) HasSharedProducerID(next record.ProducerID) bool {
	lowest, ok := r.Producers.Lowest()
	return ok && lowest < mirror.SharedIDsEnd(next)
}

// keepSharedProducerID protects the result of HasSharedProducerID from expiry and eviction until the promotion. A
// replica that rebuilds its state from the log would know the expired producers again.
func (l *Logs) keepSharedProducerID(rep *Replica) {
	if l.ReadOnly(rep) && rep.HasSharedProducerID(l.Committed.NextProducerID()) {
		rep.Producers.RenewLowest(l.Now.Wall)
	}
}

// ReadOnly reports whether a mirror owns the replica's topic, as of the committed metadata image.
func (l *Logs) ReadOnly(rep *Replica) bool { return l.Committed.Mirrored(rep.ID.Topic).ReadOnly() }

// MissedTruncation returns the offset to which a mirror rejoin has truncated the partition, if this replica has not
// applied that truncation yet. A record with the truncation's leader epoch or a later one proves that it was applied,
// so no further state is needed.
func (l *Logs) MissedTruncation(rep *Replica) (to record.Offset, missed bool) {
	cuts := l.Committed.Mirrored(rep.ID.Topic).Partition(rep.ID.Partition).Cuts
	if len(cuts) == 0 {
		return 0, false
	}
	last := rep.Epochs.At(rep.Ends.Log - 1)
	// A log that was emptied to continue at its leader's log start, or at the tier end, may lack its last epoch.
	if rep.Start == rep.Ends.Log && (last == record.NoEpoch || rep.Pointer.Tiered) {
		return 0, false
	}
	return mirror.MissedTruncation(cuts, rep.Ends.Log, last)
}
