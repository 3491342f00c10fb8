package replica

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// A replica deletes records and tombstones only within the bounds that the controller has committed, so that the files
// of one node decide nothing (design record 143).

// withCommittedStart corrects the lost ranges of a recovered log. The records between the committed log start and its
// own are lost, and nothing below the committed start is.
func (l *Logs) withCommittedStart(id stream.ID, o *contract.Opened) *contract.Opened {
	b, _ := l.Committed.Bounds(id)
	mayBeOutdated := l.DeletionsPaused() || l.metadata.OlderThanDirectories()
	if b.Start == record.NoOffset || o.Damage != "" || mayBeOutdated {
		return o
	}
	whole := *o
	whole.Lost = slices.DeleteFunc(slices.Clone(o.Lost), func(x contract.OffsetRange) bool { return x.To <= b.Start })
	if o.LogStart > b.Start {
		whole.LogStart = b.Start
		whole.Lost = slices.Insert(whole.Lost, 0, contract.OffsetRange{From: b.Start, To: o.LogStart,
			Why: "the cluster has not deleted these records, but their segment files are missing"})
	}
	return &whole
}

// EndsBelowStart returns the committed log start, and reports whether a replica's log ends below it. Such a replica
// must not lead before its log restarts there, or it would reuse the offsets of deleted records.
func (l *Logs) EndsBelowStart(rep *Replica) (start record.Offset, below bool) {
	b, _ := l.Committed.Bounds(rep.ID)
	return b.Start, rep.Ends.Log < b.Start && rep.isOnline()
}

// FollowBounds is called when a replica has applied its committed role. It deletes the records below the committed log
// start, and reports whether there were any. A leader proposes its own log start if none is committed.
func (l *Logs) FollowBounds(rep *Replica) (moved bool) {
	if !rep.isOnline() || l.KeepsLogStarts() && !rep.Leading() {
		return false
	}
	b, _ := l.Committed.Bounds(rep.ID)
	if rep.Leading() {
		rep.KnowCommitted(b.Start)
		if !l.KeepsLogStarts() { // the followers may have the only copy of earlier records
			l.propose(rep, l.nextBounds(rep))
		}
	} else if len(rep.Lost) > 0 { // its repair comes first
		return false
	}
	return l.AdvanceStart(rep, min(b.Start, rep.HighWatermark()))
}

// BoundsCommitted queues the replicas whose log start a metadata batch has advanced.
func (l *Logs) BoundsCommitted(ids []stream.ID) {
	for _, id := range ids {
		if rep := l.Replicas[id]; rep != nil {
			if b, _ := l.Committed.Bounds(id); b.Start > rep.Start {
				l.QueueChanges(id)
			}
		}
	}
}

// RequestStart makes a leader propose to delete the records below a committed offset.
func (l *Logs) RequestStart(rep *Replica, start record.Offset) {
	if b := l.nextBounds(rep); start > b.Start {
		b.Start = start
		l.propose(rep, b)
	}
}

// RequestedStart returns the log start that a leader will have once its proposal is committed.
func (r *Replica) RequestedStart() record.Offset {
	if r.proposes() {
		return max(r.Start, r.proposal.Start)
	}
	return r.Start
}

func (r *Replica) proposes() bool {
	return r.proposal != nil && r.Leading() && r.proposal.Epoch == r.Assigned().LeaderEpoch
}

// nextBounds returns the bounds on which a leader's next proposal builds.
func (l *Logs) nextBounds(rep *Replica) stream.Bounds {
	b, found := l.Committed.Bounds(rep.ID)
	switch {
	case rep.proposes():
		b = rep.proposal.Bounds
	case !found: // The timestamps of the existing records decide, so that an upgrade prolongs nothing.
		b.Tombstones, b.Surveyed = rep.Cleaned, rep.Ends.Log
	case b.Start == record.NoOffset:
		b.Tombstones = rep.Cleaned
	}
	if rep.Pointer.Tiered {
		b.Start = rep.LogStart()
	} else {
		b.Start = max(b.Start, rep.Start)
	}
	return b
}

// withTombstones allows the removal of the tombstones that the leader has compacted once, if all replicas have them.
func (r *Replica) withTombstones(b stream.Bounds) stream.Bounds {
	if a := r.Assigned(); len(a.ISR) == len(a.Replicas) {
		b.Tombstones = max(b.Tombstones, r.Cleaned)
	}
	return b
}

// propose queues a leader's bounds for the controller, unless they are in effect.
func (l *Logs) propose(rep *Replica, b stream.Bounds) {
	if rep.Pointer.Tiered {
		b = b.OnlyArrivals()
	}
	if !l.needsCommit(rep, b) {
		return
	}
	rep.proposal = &image.PartitionBounds{ID: rep.ID, Epoch: rep.Assigned().LeaderEpoch, Bounds: b}
	if !rep.isQueued {
		rep.isQueued, l.proposing = true, append(l.proposing, rep.ID)
	}
}

func (l *Logs) needsCommit(rep *Replica, b stream.Bounds) bool {
	switch committed, found := l.Committed.Bounds(rep.ID); {
	case !l.Committed.MayHaveBounds(rep.ID, b):
		return false
	case found:
		return !committed.Includes(b)
	}
	return b.Start > rep.Start || l.Committed.CommitsBounds()
}

// ProposeAgain queues the proposals that the metadata still lacks.
func (l *Logs) ProposeAgain(ids ...stream.ID) {
	for _, id := range ids {
		if rep := l.Replicas[id]; rep != nil && rep.proposes() {
			b := rep.proposal.Bounds
			rep.proposal = nil
			l.propose(rep, b)
		}
	}
}

// HasProposals reports whether TakeProposals has work. It waits for a retention check, so that one request carries the
// results of many partitions.
func (l *Logs) HasProposals() bool { return len(l.proposing) > 0 && len(l.retentionQueue) == 0 }

// TakeProposals removes up to n partitions from the queue, and returns the proposals of those that are still leaders.
func (l *Logs) TakeProposals(n int) (list []image.PartitionBounds) {
	n = min(n, len(l.proposing))
	for _, id := range l.proposing[:n] {
		rep := l.Replicas[id]
		if rep == nil || !rep.isQueued {
			continue
		}
		rep.isQueued = false
		if rep.proposes() && rep.isOnline() {
			list = append(list, *rep.proposal)
		}
	}
	l.proposing = l.proposing[n:]
	return list
}
