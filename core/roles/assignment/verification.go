package assignment

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
)

// After a crash, a broker cannot determine whether its disk is current or was restored from an earlier snapshot. The
// broker therefore reports as unverified each replica that the controller could elect as leader. The controller
// compares such a replica with the other replicas of the partition before it elects it. See decision 36.

// verification tracks the unverified replicas of this broker and the reports that it sends about them.
type verification struct {
	// The metadata at the offset where the possibly outdated disk state ends.
	metadataAtDiskState *image.Image
	joinedISR           map[stream.ID][]record.NodeID // the replicas that were in an ISR after that offset
	unverified          map[stream.ID]unverifiedReplica
	reported            map[stream.ID]bool // the partitions for which heartbeats include a report
	reportsOutdated     bool               // the encoded reports must be rebuilt
}

// unverifiedReplica describes why a replica is unverified and must not lead yet. Its witnesses are the other replicas
// that may have committed records which this replica has lost.
type unverifiedReplica struct {
	witnesses []record.NodeID
	stale     bool // the replica is outdated: its directory was offline, or a newer copy has superseded it
}

// MetadataReplayed is called for each committed batch of the metadata log until the broker has registered. The
// parameter old is the metadata image before the batch, and local is true if the batch was already on disk at startup.
func (a *Assigner) MetadataReplayed(old *image.Image, local bool, changes []*image.PartitionChangeRecord) {
	v := &a.verification
	if v.metadataAtDiskState == nil {
		since := a.unverifiedSince()
		if local && a.Committed.Offset() < since {
			return
		}
		if v.metadataAtDiskState, v.joinedISR = old, map[stream.ID][]record.NodeID{}; old.Offset() >= since {
			v.metadataAtDiskState = image.Empty() // a snapshot has replaced that part of the log
		}
	}
	for _, c := range changes {
		id := stream.ID{Topic: c.TopicID, Partition: c.PartitionID}
		for _, member := range c.Isr {
			if !slices.Contains(v.joinedISR[id], member) {
				v.joinedISR[id] = append(v.joinedISR[id], member)
			}
		}
	}
}

// MetadataSkipped is called when the leader's snapshot replaces metadata records that this node never received.
func (a *Assigner) MetadataSkipped() {
	a.verification.metadataAtDiskState, a.verification.joinedISR = image.Empty(), map[stream.ID][]record.NodeID{}
}

// unverifiedSince returns the earliest metadata offset at which the state of an unverified log directory may end. It
// ignores directories for which that offset is unknown.
func (a *Assigner) unverifiedSince() (earliest record.Offset) {
	for dir := range a.logdir.Dirs {
		if since, is := a.logdir.Unverified(stream.DirID(dir)); is && since > 0 && (earliest == 0 || since < earliest) {
			earliest = since
		}
	}
	return earliest
}

// witnesses returns the replicas that may have committed records which this one has lost.
func (a *Assigner) witnesses(id stream.ID, p *image.Partition, since record.Offset) []record.NodeID {
	var previous *image.Partition
	if v := &a.verification; since > 0 && v.metadataAtDiskState != nil {
		previous = partitionOf(v.metadataAtDiskState, id)
	}
	return slices.DeleteFunc(slices.Clone(p.Replicas), func(other record.NodeID) bool {
		return other == a.Self ||
			previous != nil && !slices.Contains(previous.Isr, other) &&
				!slices.Contains(a.verification.joinedISR[id], other)
	})
}

// isElectable reports whether the controller could elect this replica as leader without waiting for it to catch up.
func (a *Assigner) isElectable(p *image.Partition) bool {
	if p.Leader == record.NoNode && (slices.Contains(p.Isr, a.Self) || slices.Contains(p.LastKnownElr, a.Self)) {
		return true
	}
	return slices.Contains(p.Elr, a.Self)
}

// updateReporting decides whether heartbeats include a report for a partition. It is called after a metadata change of
// the partition has been applied.
func (a *Assigner) updateReporting(id stream.ID) {
	v, p := &a.verification, partitionOf(a.Committed, id)
	hosted := p != nil && slices.Contains(p.Replicas, a.Self)
	if !hosted || !a.isElectable(p) {
		delete(v.unverified, id)
	} else if !a.RecoveryApplied {
		a.markUnverified(id, p)
	}
	_, unverified := v.unverified[id]
	witness := hosted && p.Leader == record.NoNode && len(p.Replicas) > 1
	lost := hosted && (p.Leader == record.NoNode || a.isElectable(p)) && a.isDirectoryLost(id, p)
	if unverified || witness || lost || hosted && a.hasLaterEpoch(id, p) {
		if v.reported == nil {
			v.reported = map[stream.ID]bool{}
		}
		v.reported[id], v.reportsOutdated = true, true
	} else if v.reported[id] {
		delete(v.reported, id)
		v.reportsOutdated = true
	}
}

// hasLaterEpoch reports whether a partition has no leader, and its log has a later epoch than the metadata. The
// controller must learn that before any election, including an unclean one of a replica that is not eligible.
func (a *Assigner) hasLaterEpoch(id stream.ID, p *image.Partition) bool {
	rep := a.replica.Replicas[id]
	return rep != nil && p.Leader == record.NoNode && rep.Epochs.Latest() > p.LeaderEpoch
}

// markUnverified marks a replica as unverified if its log may be outdated and the controller can check that.
func (a *Assigner) markUnverified(id stream.ID, p *image.Partition) {
	rep, dir := a.replica.Replicas[id], contract.MetadataDir
	if rep != nil {
		dir = rep.Dir
	}
	since, unverified := a.logdir.Unverified(dir)
	superseded := rep != nil && (rep.Superseded || a.isLogMissing(rep) && len(p.Replicas) > 1)
	if superseded || rep != nil && rep.Shortened() {
		since = 0 // the log has shrunk, so the partition's directory may be an earlier copy
	} else if !unverified {
		return
	}
	d := unverifiedReplica{witnesses: a.witnesses(id, p, since), stale: a.logdir.Missed(dir) &&
		a.recordedElsewhere(p, dir)}
	d.stale = d.stale || superseded
	if len(d.witnesses) > 0 || d.stale || rep != nil && rep.Epochs.Latest() > p.LeaderEpoch {
		if a.verification.unverified == nil {
			a.verification.unverified = map[stream.ID]unverifiedReplica{}
		}
		a.verification.unverified[id] = d
	}
}

// isLogMissing reports whether an online log directory lists a replica but does not have its log. This happens to the
// source directory of a move between log directories if the destination is wiped before the next start. As the leader,
// such a replica could not serve records, and would prevent an unclean election of another replica.
func (a *Assigner) isLogMissing(rep *replica.Replica) bool {
	return rep.Failed() != errcode.None && !a.logdir.Dirs[rep.Dir].Failed && len(rep.Segments()) == 0
}

// isDirectoryLost reports whether the replica was in a directory that the operator has wiped or removed.
func (a *Assigner) isDirectoryLost(id stream.ID, p *image.Partition) bool {
	return a.replica.Replicas[id] == nil && a.withheld[id] == nil && len(a.logdir.Absent) == 0 &&
		a.logdir.AllOnline() && !image.DirOnline(p.DirectoryOf(a.Self), a.logdir.OnlineIDs())
}

// AllVerified reports whether recovery has finished and no replica is unverified.
func (a *Assigner) AllVerified() bool {
	return a.RecoveryApplied && len(a.verification.unverified) == 0
}

// ReportsOutdated reports whether a partition has changed since Reports was last called.
func (a *Assigner) ReportsOutdated() bool { return a.verification.reportsOutdated }

// Reports returns the encoded reports for the next heartbeat.
func (a *Assigner) Reports() (encoded []byte) {
	a.verification.reportsOutdated = false
	for _, id := range replica.SortedIDs(a.verification.reported) {
		if p := partitionOf(a.Committed, id); p != nil {
			r := a.report(id, p)
			encoded = evidence.AppendReport(encoded, &r)
		}
	}
	return encoded
}

// RoleSummaries returns an encoded evidence.Standing for each replica that Reports describes. A Standing summarizes the
// replica's latest role for the controller.
func (a *Assigner) RoleSummaries() (encoded []byte) {
	for _, id := range replica.SortedIDs(a.verification.reported) {
		if rep := a.replica.Replicas[id]; rep != nil && a.RecoveryApplied {
			encoded = evidence.AppendRoleSummary(encoded, id, a.replica.RoleSummary(rep))
		}
	}
	return encoded
}

// HistoryStored is called when a version of a directory's role history is on disk. It resumes the replicas that were
// waiting for their role to be stored.
func (a *Assigner) HistoryStored(dir stream.DirID, version uint64) {
	for _, rep := range a.replica.TakeRecorded(dir, version) {
		a.leader.RoleRecorded(rep)
	}
}

func (a *Assigner) report(id stream.ID, p *image.Partition) evidence.Report {
	d, unverified := a.verification.unverified[id]
	r := evidence.Report{ID: id, LeaderEpoch: record.NoEpoch, Unverified: unverified, Witnesses: d.witnesses,
		Stale: d.stale, Gone: a.isDirectoryLost(id, p)}
	idle := r.Gone
	if rep := a.replica.Replicas[id]; rep != nil {
		epochs := rep.Epochs.Entries()
		r.Epochs = epochs[max(len(epochs)-evidence.ReportedEpochs, 0):]
		r.Start, r.HighWatermark, r.End = rep.Start, rep.HighWatermark(), rep.Ends.Log
		// The records that are still to be truncated are not reported.
		if to, missed := a.replica.MissedTruncation(rep); missed {
			r.Start, r.HighWatermark, r.End = min(r.Start, to), min(r.HighWatermark, to), to
		}
		r.Damaged, r.Relaxed = len(rep.Lost) > 0 || rep.Failed() != errcode.None, !rep.Durable()
		if r.Shortened = rep.Shortened(); r.Shortened {
			r.LostFrom = rep.Lost[len(rep.Lost)-1].From
		}
		idle = rep.Assigned().LeaderEpoch == p.LeaderEpoch && !a.logdir.Dirs[rep.Dir].Failed &&
			(rep.Settled() || rep.Failed() != errcode.None)
	}
	if idle && p.Leader == record.NoNode {
		r.LeaderEpoch = p.LeaderEpoch
	}
	return r
}

// NoteUnverified logs the partitions that have no leader because this broker's replica must first be compared with the
// other replicas.
func (a *Assigner) NoteUnverified() {
	var waiting []string
	var peers []record.NodeID
	for _, id := range replica.SortedIDs(a.verification.unverified) {
		t, ok := a.Committed.TopicByID(id.Topic)
		if ok && t.Partitions[id.Partition].Leader == record.NoNode {
			waiting = append(waiting, fmt.Sprintf("%s-%d", t.Name, id.Partition))
			peers = append(peers, a.verification.unverified[id].witnesses...)
			slices.Sort(peers)
			peers = slices.Compact(peers)
		}
	}
	if len(waiting) > 0 {
		a.Note(contract.NoteUnverifiedReplicas, env.Number("partitions", len(waiting)), env.Text("example", waiting[0]),
			env.Text("brokers", fmt.Sprint(peers)), env.Text("description", "this broker did not shut down cleanly or "+
				"was restored, so these partitions stay offline until their logs are compared with the other replicas"),
			env.Text("remedy", "start the listed brokers; if they are lost, run: "+evidence.ElectCommand))
	}
}
