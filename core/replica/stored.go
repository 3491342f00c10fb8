package replica

import (
	"odradek/core/config"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
)

// tierState is a replica's tiered storage and backup state. The packages core/replica/remote and core/roles/backup
// maintain it.
type tierState struct {
	Tiering  config.Tiering
	BackedUp bool
	Pointer  tier.Pointer // as committed

	StartInTier bool // the log start offset advances only through a committed pointer
	Restoring   bool // the partition serves no clients yet
	Uploading   bool // a job is reading closed segments, so no compaction starts
	Held        bool // a restore point suspends compaction and retention
	// Extending is set while a proposed pointer ends beyond the local log. If that pointer is committed, the replica
	// discards anything that it has appended.
	Extending bool

	awaited      record.Offset // the offset passed to AwaitStable, or 0
	missedSearch bool          // the cleaner's last search found Held or Uploading set
}

// Stored reports whether the partition is configured for tiered storage or backup.
func (s *tierState) Stored() bool { return s.Tiering.On || s.BackedUp }

// SetStartInTier sets StartInTier.
func (s *tierState) SetStartInTier(on bool) { s.StartInTier = on }

// SetUploading sets Uploading.
func (s *tierState) SetUploading(on bool) { s.Uploading = on }

// SetExtending sets Extending.
func (s *tierState) SetExtending(on bool) { s.Extending = on }

// Hold sets Held.
func (s *tierState) Hold(on bool) { s.Held = on }

// LocalRetention returns local.retention.ms and local.retention.bytes.
func (s *tierState) LocalRetention() stream.Retention {
	return stream.Retention{Ms: s.Tiering.LocalMs, Bytes: s.Tiering.LocalBytes, Local: true}
}

// configureStored applies a topic's configuration, and limits the size of segments that will be uploaded.
func (s *tierState) configureStored(node *config.Node, topic string, cfg *config.Topic) {
	s.Tiering, s.BackedUp = cfg.Tiering, node.Tier.BacksUp(topic) && !cfg.Tiering.CopyDisabled
	if s.Stored() {
		cfg.SegmentBytes = min(cfg.SegmentBytes, node.Tier.SegmentBytes)
	}
}

// SetPointer applies the object store state from the committed metadata image.
func (r *Replica) SetPointer(p tier.Pointer, restoring bool) {
	was := r.Pointer.Tiered
	r.Pointer, r.Restoring, r.Tier = p, restoring, stream.Tier{}
	if p.Tiered {
		r.Tier = stream.Tier{Start: p.LogStart, End: p.End}
	}
	if (was || p.Tiered) && !r.Cutting() {
		r.Epochs.StartAt(min(r.LogStart(), r.Start))
	}
}

// HasTierEnd reports whether the log reaches the tier end and agrees with the stored records.
func (r *Replica) HasTierEnd() bool {
	p := &r.Pointer
	if r.Ends.Log < p.End {
		return false
	}
	return r.Start >= p.End || p.LastEpoch == record.NoEpoch || r.Epochs.At(p.End-1) == p.LastEpoch
}

// PrependEpochs adds the leader epochs that the store has for the offsets below the local log.
func (r *Replica) PrependEpochs(earlier []stream.EpochStart) {
	all := stream.NewEpochs(earlier)
	all.TruncateTo(r.Start)
	for _, e := range r.Epochs.Entries() {
		all.Assign(e.Epoch, e.Start)
	}
	r.Epochs = all
}

// AwaitStable makes TakeStoredChanges report the replica once Logs.Decided reaches the given offset.
func (r *Replica) AwaitStable(offset record.Offset) { r.awaited = offset }

// StableMoved is called when a leader's last stable offset, or the result of Logs.Decided, may have changed.
func (l *Logs) StableMoved(rep *Replica, stable record.Offset) {
	if rep.awaited != 0 && stable >= rep.awaited && l.Decided(rep) >= rep.awaited {
		rep.awaited = 0
		l.storedChanges = append(l.storedChanges, rep.ID)
	}
}

// storedChanged records that a replica may have something new to upload or delete.
func (l *Logs) storedChanged(rep *Replica) {
	if rep.Stored() {
		l.storedChanges = append(l.storedChanges, rep.ID)
	}
}

// HasStoredChanges reports whether TakeStoredChanges would return any.
func (l *Logs) HasStoredChanges() bool { return len(l.storedChanges) > 0 }

// TakeStoredChanges returns the replicas that were recorded since the last call. The result is valid until the next
// change.
func (l *Logs) TakeStoredChanges() []stream.ID {
	changed := l.storedChanges
	l.storedChanges = l.storedChanges[:0]
	return changed
}

// FollowTierStart deletes a leader's local records below the pointer's log start, and reports whether there were any.
func (l *Logs) FollowTierStart(rep *Replica) bool {
	start := min(rep.Tier.Start, rep.Ends.Log)
	if start <= rep.Start {
		return false
	}
	rep.KnowCommitted(start)
	l.MoveStart(rep, start)
	return true
}

// MoveStart deletes the local records below a committed offset, and stores the new start.
func (l *Logs) MoveStart(rep *Replica, start record.Offset) {
	l.deleteLocally(rep, start)
	l.storeStart(rep)
}

// DeleteStoredSegments deletes the local segments that have been uploaded and are either past local retention or
// corrupt. It deletes only below confirmed, the offset up to which the objects are known to exist. It returns the
// offset up to which more objects must be confirmed, or 0.
func (l *Logs) DeleteStoredSegments(rep *Replica, confirmed record.Offset) (unconfirmed record.Offset) {
	if !rep.Pointer.Tiered || rep.Held || !rep.HasTierEnd() {
		return 0
	}
	// A follower keeps its active segment when the log start passes it.
	if rep.HasDeletedSegment() {
		l.deleteLocally(rep, rep.Start)
	}
	// During a pause, the records below the pointer's log start wait for a claim, which may lower it.
	if rep.Pointer.Empty() || rep.Start < rep.Pointer.LogStart && l.KeepsLogStarts() {
		return 0
	}
	limit, start := min(rep.Pointer.End, rep.ReadEnd()), rep.Start
	if rep.Tiering.On {
		local := rep.LocalRetention()
		start = rep.ExpiredSinceArrival(local, l.Arrivals(rep), l.ExpiryTimeFor(local.Ms), limit)
	}
	damaged := len(rep.Lost) > 0
	if damaged && rep.Pointer.Damaged == 0 && (!rep.Incomplete || len(rep.Assigned().Replicas) == 1) {
		for _, s := range rep.Segments() {
			if s.Base <= limit && s.Base >= rep.Lost[0].To {
				start = max(start, s.Base)
				break
			}
		}
	}
	if confirmed = max(confirmed, rep.Pointer.LogStart, rep.Start); start > confirmed {
		unconfirmed, start = start, rep.Start
		for _, s := range rep.Segments() {
			if s.Base <= confirmed {
				start = s.Base
			}
		}
	}
	if start <= rep.Start {
		return unconfirmed
	}
	if rep.Leading() { // only the local segments show when their records have arrived
		l.propose(rep, l.Arrivals(rep))
	}
	l.deleteLocally(rep, start)
	if l.Fetchers.Copies(rep.ID) {
		l.Fetchers.Advance(rep.Position()) // the leader sends consumers only to a replica that has their offset
	}
	if damaged {
		rep.Incomplete = rep.Incomplete && len(rep.Lost) > 0
		l.QueueChanges(rep.ID) // the controller may have recorded the damage
	}
	return unconfirmed
}

// keepFrom returns the offset from which compaction must keep tombstones and markers, because the store or a replica
// outside the ISR may not have them yet. Otherwise an older value or an aborted record could reappear from that copy.
func (r *Replica) keepFrom() (offset record.Offset, ok bool) {
	if p := r.Assigned(); !r.HasTierEnd() || len(p.ISR) < len(p.Replicas) {
		return 0, true
	}
	return r.Pointer.End, r.BackedUp || r.Pointer.Manifest != tier.Name{}
}
