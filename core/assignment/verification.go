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

// After a crash a broker cannot tell whether its disk is the one that it left or an earlier snapshot.
// It therefore reports the replicas that the controller counts on as unverified, and the controller
// compares them with their peers before it elects one. See decision 36.

// verification is the state of that process.
type verification struct {
	known      *image.Image                  // the metadata as of the end of the unverified state
	joined     map[stream.ID][]record.NodeID // replicas that were in an ISR after that
	unverified map[stream.ID]doubt
	reported   map[stream.ID]bool // partitions that heartbeats have a report for
	outdated   bool               // the encoded reports must be rebuilt
}

// doubt is why a replica must not lead yet.
type doubt struct {
	witnesses []record.NodeID
	stale     bool // it is an outdated copy: from a directory that was offline, or a superseded one
}

// MetadataReplayed is called, until the broker has registered, for each committed batch of the metadata log. old is the
// image before the batch. local is true if the batch was on the disk at the start.
func (a *Assigner) MetadataReplayed(old *image.Image, local bool, changes []*image.PartitionChangeRecord) {
	v := &a.verification
	if v.known == nil {
		since := a.unverifiedSince()
		if local && a.Committed.Offset() < since {
			return
		}
		if v.known, v.joined = old, map[stream.ID][]record.NodeID{}; old.Offset() >= since {
			v.known = image.Empty() // a snapshot has replaced that part of the log
		}
	}
	for _, c := range changes {
		id := stream.ID{Topic: c.TopicID, Partition: c.PartitionID}
		for _, member := range c.Isr {
			if !slices.Contains(v.joined[id], member) {
				v.joined[id] = append(v.joined[id], member)
			}
		}
	}
}

// MetadataSkipped is called when the leader's snapshot replaces metadata that this node never saw.
func (a *Assigner) MetadataSkipped() {
	a.verification.known, a.verification.joined = image.Empty(), map[stream.ID][]record.NodeID{}
}

// unverifiedSince returns the earliest metadata offset at which the state of a directory may end.
// Directories of unknown age are left out.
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
	var was *image.Partition
	if v := &a.verification; since > 0 && v.known != nil {
		was = partitionOf(v.known, id)
	}
	return slices.DeleteFunc(slices.Clone(p.Replicas), func(other record.NodeID) bool {
		return other == a.Self ||
			was != nil && !slices.Contains(was.Isr, other) && !slices.Contains(a.verification.joined[id], other)
	})
}

// countedOn reports whether the controller could elect this replica without seeing it catch up.
func (a *Assigner) countedOn(p *image.Partition) bool {
	if p.Leader == record.NoNode && (slices.Contains(p.Isr, a.Self) || slices.Contains(p.LastKnownElr, a.Self)) {
		return true
	}
	return slices.Contains(p.Elr, a.Self)
}

// review decides whether heartbeats report a partition, after a change of it was applied.
func (a *Assigner) review(id stream.ID) {
	v, p := &a.verification, partitionOf(a.Committed, id)
	here := p != nil && slices.Contains(p.Replicas, a.Self)
	if !here || !a.countedOn(p) {
		delete(v.unverified, id)
	} else if !a.RecoveryApplied {
		a.doubt(id, p)
	}
	_, unverified := v.unverified[id]
	witness := here && p.Leader == record.NoNode && len(p.Replicas) > 1
	if unverified || witness || here && (p.Leader == record.NoNode || a.countedOn(p)) && a.gone(id, p) {
		if v.reported == nil {
			v.reported = map[stream.ID]bool{}
		}
		v.reported[id], v.outdated = true, true
	} else if v.reported[id] {
		delete(v.reported, id)
		v.outdated = true
	}
}

// doubt marks a replica as unverified if it may be old, and if there is anything to check.
func (a *Assigner) doubt(id stream.ID, p *image.Partition) {
	rep, dir := a.replica.Replicas[id], contract.MetadataDir
	if rep != nil {
		dir = rep.Dir
	}
	since, unverified := a.logdir.Unverified(dir)
	superseded := rep != nil && (rep.Superseded || a.missing(rep) && len(p.Replicas) > 1)
	if superseded || rep != nil && rep.Shortened() {
		since = 0 // the log is shorter than it was: an earlier copy of the partition's directory, perhaps
	} else if !unverified {
		return
	}
	d := doubt{witnesses: a.witnesses(id, p, since), stale: a.logdir.Missed(dir) && a.recordedElsewhere(p, dir)}
	d.stale = d.stale || superseded
	if len(d.witnesses) > 0 || d.stale || rep != nil && rep.Epochs.Latest() > p.LeaderEpoch {
		if a.verification.unverified == nil {
			a.verification.unverified = map[stream.ID]doubt{}
		}
		a.verification.unverified[id] = d
	}
}

// missing reports whether a working log directory lists a replica without having its log. The source of a move does
// that if the destination is wiped before the next start. As the leader, such a replica could serve nothing, and would
// prevent an unclean election of another one.
func (a *Assigner) missing(rep *replica.Replica) bool {
	return rep.Failed() != errcode.None && !a.logdir.Dirs[rep.Dir].Failed && len(rep.Segments()) == 0
}

// gone reports whether the replica was in a directory that the operator has wiped or removed.
func (a *Assigner) gone(id stream.ID, p *image.Partition) bool {
	return a.replica.Replicas[id] == nil && a.withheld[id] == nil && len(a.logdir.Absent) == 0 &&
		a.logdir.AllStand() && !image.DirOnline(p.DirectoryOf(a.Self), a.logdir.Standing())
}

// AllVerified reports whether recovery is over and no replica waits for verification.
func (a *Assigner) AllVerified() bool {
	return a.RecoveryApplied && len(a.verification.unverified) == 0
}

// ReportsOutdated reports whether a partition has changed since Reports was last called.
func (a *Assigner) ReportsOutdated() bool { return a.verification.outdated }

// Reports returns the encoded reports for the next heartbeat.
func (a *Assigner) Reports() (encoded []byte) {
	a.verification.outdated = false
	for _, id := range replica.SortedIDs(a.verification.reported) {
		if p := partitionOf(a.Committed, id); p != nil {
			r := a.report(id, p)
			encoded = evidence.AppendReport(encoded, &r)
		}
	}
	return encoded
}

// Standings returns the encoded standings of the replicas that Reports describes.
func (a *Assigner) Standings() (encoded []byte) {
	for _, id := range replica.SortedIDs(a.verification.reported) {
		if rep := a.replica.Replicas[id]; rep != nil && a.RecoveryApplied {
			encoded = evidence.AppendStanding(encoded, id, a.replica.Standing(rep))
		}
	}
	return encoded
}

// HistoryStored lets the replicas continue whose roles are now on the disk.
func (a *Assigner) HistoryStored(dir stream.DirID, version uint64) {
	for _, rep := range a.replica.TakeRecorded(dir, version) {
		a.leader.RoleRecorded(rep)
	}
}

func (a *Assigner) report(id stream.ID, p *image.Partition) evidence.Report {
	d, unverified := a.verification.unverified[id]
	r := evidence.Report{ID: id, LeaderEpoch: record.NoEpoch, Unverified: unverified, Witnesses: d.witnesses,
		Stale: d.stale, Gone: a.gone(id, p)}
	atRest := r.Gone
	if rep := a.replica.Replicas[id]; rep != nil {
		epochs := rep.Epochs.Entries()
		r.Epochs = epochs[max(len(epochs)-evidence.ReportedEpochs, 0):]
		r.Start, r.HighWatermark, r.End = rep.Start, rep.HighWatermark(), rep.Ends.Log
		if to, missed := a.replica.MissedCut(rep); missed { // these records prove nothing about other replicas
			r.Start, r.HighWatermark, r.End = min(r.Start, to), min(r.HighWatermark, to), to
		}
		r.Damaged, r.Relaxed = len(rep.Lost) > 0 || rep.Failed() != errcode.None, !rep.Durable()
		if r.Shortened = rep.Shortened(); r.Shortened {
			r.LostFrom = rep.Lost[len(rep.Lost)-1].From
		}
		atRest = rep.Assigned().LeaderEpoch == p.LeaderEpoch && !a.logdir.Dirs[rep.Dir].Failed &&
			(rep.Settled() || rep.Failed() != errcode.None)
	}
	if atRest && p.Leader == record.NoNode {
		r.LeaderEpoch = p.LeaderEpoch
	}
	return r
}

// NoteUnverified logs the partitions that have no leader because this broker's replica waits for
// its peers.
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
