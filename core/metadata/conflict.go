package metadata

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/quorum"
	"odradek/core/record"
)

// Raft assumes that a voter keeps its disk. Controllers that start from a backup or an empty disk can
// commit a second history. This file decides what a node does when it meets the other one: the node
// that started from older state stops, and every other node keeps its log. See decision 36.

// staleness holds the evidence that shows whether this node's metadata is outdated.
type staleness struct {
	acceptsLoss      bool
	keepsOwnMetadata bool              // the operator has chosen this node's metadata over newer metadata
	votedAfterLoss   bool              // it would have abstained without the operator's consent
	pauseDue         bool              // deletions are to be paused once this controller is active
	conflict         evidence.Conflict // the contents of the conflict file
	version          uint64            // of the latest Store of that file
	stopReason       string            // why the node stops once that file is stored

	bootTime          record.UnixMillis
	bootEnd           evidence.Point // the end of the log at startup
	caughtUp          bool           // since startup, this node has led or has had all committed records
	recovered         bool           // it was found to be behind, and has caught up since
	committed         record.Offset  // the committed end of the log at startup
	wroteFirstRecord  bool           // this process has written the first record of the log
	hadPeers          bool           // its voter set has had another voter
	logWasLonger      bool           // another log directory shows that the log once went further
	formerEnd         record.Offset  // how far it went, if logWasLonger
	noHistory         bool           // the metadata directory listed no incarnations at the start
	registered        []record.UUID  // incarnations of this controller that its log has registered
	lineage           lineage
	voterCommitted    evidence.Point // by the latest request of a candidate or leader
	suspectedConflict *suspectedConflict
	laterEpoch        laterEpoch
	reported          []record.NodeID                  // peers whose conflict this leader has logged
	pausedFor         map[record.NodeID]evidence.Point // each peer's newer metadata that has paused deletions
}

// suspectedConflict describes a peer in a later epoch that has committed records which this leader lacks. That is
// normal for a deposed leader. It is a conflict if this leader can still commit a record.
type suspectedConflict struct {
	peer      record.NodeID
	epoch     record.Epoch
	committed evidence.Point
	provenAt  record.Offset
}

const (
	remedyForked = "To keep the newer metadata, start this node with its newest directories. If those directories " +
		"are lost and another controller has the newer metadata, stop all restored or wiped controllers, then start " +
		"each once with --discard-metadata --accept-data-loss. To continue with this node's older metadata, start " +
		"it once with --accept-data-loss. See docs/operations/backup.md#restored-or-wiped-controllers"
	remedyDiverged = "if the leader was restored or wiped, stop it and see " +
		"docs/operations/backup.md#restored-or-wiped-controllers; to " +
		"give up this node's metadata and follow the leader, restart this node once with --discard-metadata"
	remedyBehind = "start the other controllers; if a majority of them have lost their disks, restart this one " +
		"once with --accept-data-loss"
)

// bootConflict loads the conflict file. It returns false if the node must not start.
func (l *Log) bootConflict(b *contract.Boot) bool {
	end := b.Metadata.LogEnd
	for _, s := range b.Snapshots {
		end = max(end, s.End)
	}
	s := &l.stale
	conflict, explanation := evidence.ParseConflict(b.Quorum.Conflict)
	s.acceptsLoss, s.bootTime, s.conflict = b.Quorum.AcceptsLoss, l.Now.Wall, conflict
	s.keepsOwnMetadata = s.acceptsLoss && conflict != evidence.Discarded
	s.noHistory = len(b.Dirs[contract.MetadataDir].History) == 0
	s.committed = l.logdir.BootHistories(b.Dirs, end)
	l.logdir.SetLossAccepted(s.keepsOwnMetadata || l.logdir.LossAccepted() && end > 0)
	if s.logWasLonger = s.committed > end; s.logWasLonger {
		s.formerEnd, s.committed = s.committed, 0
	}
	s.committed = max(s.committed, b.Metadata.Committed)
	if s.acceptsLoss && (conflict == evidence.Forked || conflict == evidence.Behind) {
		l.setConflict(evidence.NoConflict, "")
	}
	if s.conflict == evidence.Forked {
		l.Halt(explanation)
	}
	return !l.Halted
}

// Loaded is called when the log has been read at a start, before the node takes part in the quorum.
func (l *Log) Loaded() {
	s := &l.stale
	s.bootEnd = l.pointAt(l.Quorum.Ends.Log)
	switch alone := l.Quorum.Alone(); {
	case alone && s.conflict == evidence.Discarded && s.bootEnd.End == 0:
		l.Halt("this node's metadata was discarded, and there is no other controller to copy it from. Rename the " +
			"directory __cluster_metadata-0.*-stray back and remove " + evidence.ConflictFile + ", or restore a backup")
	case s.acceptsLoss || !s.logWasLonger || !l.Config.Controller:
	case alone:
		l.Halt("the metadata log is older than this node's log directories, because only the metadata directory was " +
			"restored. Start the node with its newest metadata directory. To continue with the older metadata, start " +
			"it once with " +
			"--accept-data-loss")
	default:
		l.abstainUntilCaughtUp(l.Self)
	}
	if l.Halted {
		return
	}
	l.logdir.StoreHistories()
	if !s.acceptsLoss && l.Config.Controller && (s.conflict == evidence.Behind || s.conflict == evidence.Discarded) {
		l.abstainUntilCaughtUp(l.Self)
	}
}

func (l *Log) setConflict(c evidence.Conflict, explanation string) {
	s := &l.stale
	s.conflict, s.version = c, s.version+1
	store := contract.Store{Slot: contract.ConflictSlot, Version: s.version, Remove: c == evidence.NoConflict}
	if !store.Remove {
		store.Bytes = c.File(explanation)
	}
	l.Effects.Stores = append(l.Effects.Stores, store)
}

// ConflictStored is called when a version of the conflict file is on the disk.
func (l *Log) ConflictStored(version uint64) {
	if s := &l.stale; s.stopReason != "" && version == s.version {
		l.Halt(s.stopReason)
	}
}

// Lost reports whether this node's log directories were written under newer metadata than it started with.
func (l *Log) Lost() bool { return l.stale.logWasLonger }

// OlderThanDirectories reports whether the committed metadata still ends before an offset that this node's log
// directories have recorded. After the node has registered, that proves that the cluster has lost metadata.
func (l *Log) OlderThanDirectories() bool { return l.committedEnd() < l.stale.formerEnd }

// Diverged reports whether this node must not talk to the active controller: their logs conflict.
func (l *Log) Diverged() bool {
	return l.stale.conflict == evidence.Diverged || l.stale.stopReason != ""
}

// abstainUntilCaughtUp makes this controller abstain until it has caught up. from is the node that had the proof.
func (l *Log) abstainUntilCaughtUp(from record.NodeID) {
	l.stale.votedAfterLoss = l.stale.keepsOwnMetadata
	if l.stale.acceptsLoss || l.Quorum.DiskOutdated() {
		return
	}
	const description = "this controller's disk was restored or wiped, so it does not vote until it has caught up"
	l.Note(contract.NoteVoterBehind, env.Number("detectedBy", from), env.Text("description", description),
		env.Text("remedy", remedyBehind))
	if l.stale.conflict == evidence.NoConflict {
		l.setConflict(evidence.Behind, description)
	}
	l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.MarkDiskOutdated(now, f) })
}

// startedBefore reports whether this process started from a disk that lacked a peer's record although
// that record had been written already. Clocks decide only which side of a proven conflict is stale.
func (l *Log) startedBefore(p evidence.Point) bool {
	s := &l.stale
	return !s.keepsOwnMetadata && l.Config.Controller && p.After(s.bootEnd) && s.bootEnd.Time <= p.Time &&
		p.Time < s.bootTime
}

// mayHaveForked reports whether this process may have built on a log that lacked a peer's uncommitted record. After
// it has abstained and caught up, it has all committed records, and the others were rightly replaced.
func (l *Log) mayHaveForked(uncommitted evidence.Point) bool {
	return l.stale.wroteFirstRecord || !l.stale.recovered && l.startedBefore(uncommitted)
}

// leadsOwnCluster reports whether this process has founded a quorum, has committed records in it, and has always been
// its only voter. Any other leader then belongs to another cluster, although its offsets and epochs may fit this log.
func (l *Log) leadsOwnCluster() bool {
	s := &l.stale
	s.hadPeers = s.hadPeers || len(l.Quorum.VoterIDs()) > 1
	return s.wroteFirstRecord && !s.hadPeers && l.Quorum.Alone() && l.committedEnd() > 0
}

// foundedAfter reports whether this node is the only voter of a log that began after a peer's batch, although that
// peer knows another incarnation of this node. Unlike leadsOwnCluster, it also holds after a restart.
func (l *Log) foundedAfter(p *evidence.Position) bool {
	theirs := p.Committed
	if theirs.End == 0 { // After a crash, the peer may not know what is committed.
		theirs = p.Last
	}
	return l.Quorum.Alone() && l.stale.lineage.beganAfter(theirs.Time) && l.lacksPoint(theirs) &&
		l.namesUnknownIncarnation(p)
}

// splitFromQuorum reports whether this node began its log on its current directory and has always been the only
// voter, although it is known to a peer from another quorum. This node has then started a second cluster on an empty
// disk. The check uses no offsets or timestamps, because those of both logs can overlap while the original quorum keeps
// committing records.
func (l *Log) splitFromQuorum(p *evidence.Position) bool {
	founder := l.stale.lineage.Founder
	return !founder.IsZero() && founder == l.logdir.Dirs[contract.MetadataDir].ID && l.knownFromOtherQuorum(p)
}

// knownFromOtherQuorum reports whether this node is the only voter, although a peer's log has other voters and last
// registered this node with another directory.
func (l *Log) knownFromOtherQuorum(p *evidence.Position) bool {
	return l.Quorum.Alone() && p.OtherVoters && p.Directory != l.fingerprint() && l.namesUnknownIncarnation(p)
}

// registeredBefore reports whether this log has a registration of a broker below an offset. If the broker has committed
// that offset, it has been a member of this cluster.
func (l *Log) registeredBefore(broker record.NodeID, end record.Offset) bool {
	b, ok := l.Committed.Broker(broker)
	return ok && record.Offset(b.Epoch) < end
}

// removesCommitted reports whether a truncation would remove a committed record. After a crash, a node may not know any
// high watermark. A controller writes metadata records only after a commit, so they prove that offset 0 is committed.
func (l *Log) removesCommitted(to record.Offset) bool {
	return to < l.committedEnd() ||
		to == 0 && slices.ContainsFunc(l.Tail, func(b TailBatch) bool { return len(b.Records) > 0 })
}

// joinsOtherCluster reports whether a fetch response would continue or replace the log of this node's own cluster. An
// only voter has all committed records, so no leader of its cluster has a snapshot beyond its log.
func (l *Log) joinsOtherCluster(f *quorum.Facts) bool {
	return l.leadsOwnCluster() && f.Records != nil || f.Empty != nil && l.Quorum.Alone() && l.committedEnd() > 0
}

// mayHaveCopiedSecondCluster reports whether this node is an observer of a dynamic quorum whose founder has always been
// the only voter. That founder may be a wiped controller of another quorum.
func (l *Log) mayHaveCopiedSecondCluster() bool {
	return !l.stale.lineage.Founder.IsZero() && l.Quorum.Observer()
}

// stopForked stops this node permanently, because it has appended records to outdated metadata.
func (l *Log) stopForked(peer record.NodeID, p evidence.Point) {
	if s := &l.stale; s.stopReason == "" {
		s.stopReason = fmt.Sprintf("this controller started with outdated metadata, from a backup or an empty disk: "+
			"its log ended at offset %d, and node %d has the cluster's log up to offset %d. %s", s.bootEnd.End, peer,
			p.End, remedyForked)
		l.setConflict(evidence.Forked, s.stopReason)
		l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.MarkDiskOutdated(now, f) })
	}
}

// lacksPoint reports whether this leader's log does not contain a position of another log.
func (l *Log) lacksPoint(p evidence.Point) bool {
	return p.End > 0 && (!l.Quorum.Holds(p.End, p.Epoch) || l.stale.lineage.excludes(p))
}

// provesEpochReuse reports whether a point of another log proves that two leaders have written in one epoch.
func (l *Log) provesEpochReuse(p evidence.Point) bool {
	q := l.Quorum
	return l.lacksPoint(p) && (p.Epoch == q.Epoch() || p.End > q.Start && q.Epochs.At(p.End-1) == p.Epoch)
}

// checkPeerConflict reports whether a peer in some epoch has committed records that this leader lacks, and
// acts on that.
func (l *Log) checkPeerConflict(peer record.NodeID, epoch record.Epoch, p *evidence.Position) bool {
	q, s := l.Quorum, &l.stale
	switch {
	case !q.Active() || l.Lead || l.Stop != env.Serving:
	case l.foundedAfter(p) || l.splitFromQuorum(p):
		if l.logdir.LossAccepted() {
			l.reportConflict(peer, p.Last)
		} else {
			l.stopForked(peer, p.Last)
		}
		return true
	case s.lineage.hasUnknownOrigin() && l.knownFromOtherQuorum(p) && !l.lacksPoint(p.Committed) &&
		!l.registeredBefore(peer, p.Committed.End):
		// Nothing shows which log is the original, so this node keeps running. The peer must not continue its own log
		// with this one.
		l.reportConflict(peer, p.Last)
		return true
	case !l.lacksPoint(p.Committed):
		// After a crash the peer may not know what is committed. It can still prove a restore.
		if l.provesEpochReuse(p.Last) ||
			l.lacksPoint(p.Last) && l.peerKnowsLostIncarnation(p, false) && l.mayHaveForked(p.Last) {
			l.onConflict(peer, p.Last)
			return true
		}
		l.noteEpoch(epoch)
	case !s.keepsOwnMetadata && l.leadsOwnCluster() && l.peerKnowsLostIncarnation(p, false):
		// The peer's cluster has known this node before its empty disk, however late its records were written.
		l.stopForked(peer, p.Committed)
		return true
	case epoch <= q.Epoch():
		l.onConflict(peer, p.Committed)
		return true
	case s.suspectedConflict == nil && l.Active:
		s.suspectedConflict = &suspectedConflict{peer, epoch, p.Committed,
			l.Append([]image.Record{&image.NoOpRecord{}})}
	}
	return false
}

// laterEpoch records when a leader began to receive requests from a later epoch than its own.
type laterEpoch struct {
	own   record.Epoch
	since contract.Instant
}

// laterEpochWait is how long a leader ignores such requests, in nanoseconds. An election in that epoch
// would have deposed it by then.
const laterEpochWait = 5_000_000_000

// noteEpoch moves the quorum past the epoch of a peer that keeps using a later one. That peer has learned
// its epoch from a second history that was discarded since, and would reject this leader forever.
func (l *Log) noteEpoch(epoch record.Epoch) {
	own, seen := l.Quorum.Epoch(), &l.stale.laterEpoch
	switch {
	case epoch <= own:
	case seen.own != own:
		*seen = laterEpoch{own, l.Now.Mono}
	case l.Now.Mono-seen.since >= laterEpochWait:
		l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.StepDownToEpoch(now, epoch, f) })
	}
}

// onConflict acts on a proven conflict, as the leader.
func (l *Log) onConflict(peer record.NodeID, committed evidence.Point) {
	if l.startedBefore(committed) {
		l.stopForked(peer, committed)
	} else {
		l.reportConflict(peer, committed)
		l.pauseForConflict(peer, committed)
	}
}

// reportConflict logs, once for each peer, that the peer cannot follow this leader.
func (l *Log) reportConflict(peer record.NodeID, committed evidence.Point) {
	if s := &l.stale; !slices.Contains(s.reported, peer) && len(s.reported) < maxReportedConflicts {
		s.reported = append(s.reported, peer)
		l.Note(contract.NoteMetadataConflict, env.Number("node", peer), env.Number("committed", committed.End),
			env.Text("description", "the other node has committed metadata that this quorum leader lacks, so the "+
				"other node cannot follow this leader"),
			env.Text("remedy", "see the metadata-conflict event in the log of the other node"))
	}
}

// maxReportedConflicts limits the number of peers for which a leader logs a conflict.
const maxReportedConflicts = 1000

// rejectTruncation keeps committed records that the leader lacks. The logs diverge at the offset at.
func (l *Log) rejectTruncation(at record.Offset) {
	q, s := l.Quorum, &l.stale
	q.RejectTruncation(int64(l.Now.Mono))
	if !q.Observer() && l.startedBefore(s.voterCommitted) && l.pointAt(l.committedEnd()).Time >= s.bootTime {
		l.stopForked(q.LeaderID(), s.voterCommitted)
		return
	}
	description := fmt.Sprintf("this node has committed metadata up to offset %d that the leader, controller %d, "+
		"lacks; it keeps its metadata and does not follow that leader", l.committedEnd(), q.LeaderID())
	if l.mayHaveCopiedSecondCluster() {
		description += "; one of the two logs may belong to a second cluster that a wiped controller has started " +
			"with --standalone"
	}
	if !slices.Contains(s.reported, q.LeaderID()) {
		s.reported = append(s.reported, q.LeaderID())
		l.Note(contract.NoteMetadataConflict, env.Number("node", q.LeaderID()), env.Number("from", at),
			env.Text("description", description), env.Text("remedy", remedyDiverged))
	}
	if s.conflict != evidence.Diverged {
		l.setConflict(evidence.Diverged, description+"; "+remedyDiverged)
	}
}

// reviewConflict clears a resolved conflict, and handles a suspected conflict that is now proven.
func (l *Log) reviewConflict(f *quorum.Facts) {
	q, s := l.Quorum, &l.stale
	if x := s.suspectedConflict; x != nil && q.Role() != quorum.Leader {
		s.suspectedConflict = nil
	} else if x != nil && q.HighWatermark() >= x.provenAt {
		s.suspectedConflict = nil
		if l.onConflict(x.peer, x.committed); s.stopReason == "" {
			l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.StepDownToEpoch(now, x.epoch, f) })
		}
	}
	if q.Role() == quorum.Prospective {
		l.checkOwnRegistration()
	}
	if !q.CaughtUp() && !q.Ready() {
		return
	}
	if s.caughtUp = true; s.conflict != evidence.NoConflict && s.stopReason == "" {
		if s.conflict == evidence.Behind && !f.Replaced {
			l.Note(contract.NoteVotesAgain, env.Number("committed", q.HighWatermark()))
		}
		if s.conflict == evidence.Behind || s.conflict == evidence.Discarded {
			l.rememberCatchUp()
		}
		s.reported, s.recovered = nil, s.recovered || s.conflict == evidence.Behind
		l.setConflict(evidence.NoConflict, "")
	}
}
